helmCharts:
  - name: db
    repo: https://@ADDRESS@
    version: 2.0.0
    releaseName: inflated
    valuesInline: {members: 3}
