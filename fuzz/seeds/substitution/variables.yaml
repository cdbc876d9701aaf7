apiVersion: v1
kind: ConfigMap
metadata: {name: "${NAME}"}
data:
  count: ${COUNT:=3}
  nested: "${A:-${B=${NAME}}} $${KEPT} $PLAIN ${NAME/a/b} ${OPEN"
  script: |
    echo "${EMPTY:=é}" ${UNKNOWN}
===
substitute: {NAME: shop, EMPTY: "", B: "${NAME}"}
substituteFrom: [{kind: ConfigMap, name: settings}, {kind: Secret, name: login}]
