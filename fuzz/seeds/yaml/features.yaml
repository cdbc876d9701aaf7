defaults: &defaults
  numbers: [1, 0644, 0x1F, -1.5e3, .inf, ~, on, "1", '']
  text: "a\tb \u00e9 \"c\""
keys: {on: a, FALSE: b, 0644: c, "1": d}
merged:
  <<: *defaults
  literal: |+
    one

      two
  folded: >-
    one
    two
  tagged: !!str 12
---
- {apiVersion: v1, kind: List, items: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}]}
- - nested # comment
  - ? key
    : value
