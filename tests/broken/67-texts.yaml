apiVersion: hagen.dev/v1
kind: Blueprint
metadata:
  name: broken
  owner: "a\0b"  # expect: BP019
  description: "\e[31mred"  # expect: BP019
regions:
  home:
    role: primary
    zones: [za, zb, zc]
    kubeContext: "x; rm -rf /"  # expect: BP019
