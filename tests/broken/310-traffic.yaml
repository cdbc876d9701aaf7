apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  home: {role: primary, zones: [za, zb, zc], traffic: 50%}  # expect: BP310
  away: {role: secondary, zones: [ya, yb, yc], traffic: 2.5%}  # expect: BP310
