{{- $cluster := .Values.cluster }}
{{- $backups := .Values.backups }}
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: {{ .Values.fullnameOverride }}
  {{- template "namespaceAndLabels" . }}
spec:
  instances: {{ $cluster.instances }}
  imageName: {{ $cluster.imageName }}
  storage: {{ toJson $cluster.storage }}
  bootstrap:
    initdb: {{ toJson $cluster.initdb }}
  affinity: {topologyKey: topology.kubernetes.io/zone}
  enablePDB: true
  enableSuperuserAccess: true
  imagePullPolicy: IfNotPresent
  logLevel: info
  monitoring: {disableDefaultQueries: false, tls: {enabled: false}}
  postgresGID: 26
  postgresUID: 26
  primaryUpdateMethod: switchover
  primaryUpdateStrategy: unsupervised
  stopDelay: 1800
  backup:
    target: prefer-standby
    retentionPolicy: {{ $backups.retentionPolicy }}
    barmanObjectStore:
      destinationPath: s3://{{ $backups.s3.bucket }}{{ $backups.s3.path }}
      endpointURL: {{ $backups.endpointURL }}
      wal: {{ toJson $backups.wal }}
      data: {{ toJson $backups.data }}
      s3Credentials:
        accessKeyId: {name: {{ $backups.secret.name }}, key: ACCESS_KEY_ID}
        secretAccessKey: {name: {{ $backups.secret.name }}, key: ACCESS_SECRET_KEY}
