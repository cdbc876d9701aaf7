# Watches for drift: every half hour, what is deployed in this cluster against what the blueprint renders to.
#
#   kubectl apply -k examples/drift     after the image, the region and the Pushgateway below are yours
#
# One of these runs in each cluster. blueprint.yaml stands beside this file, so that a change of it makes a new ConfigMap.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: hagen-drift
  namespace: hagen-drift
spec:
  schedule: '7,37 * * * *'
  # A run that hangs is not joined by the next one, and one that was missed for long is not made up for.
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 600
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 300
      ttlSecondsAfterFinished: 86400
      template:
        spec:
          serviceAccountName: hagen-drift
          restartPolicy: Never
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: hagen
              # Built with the Containerfile in the root of hagen's repository.
              image: registry.example.com/hagen:0.7.0
              args:
                - diff
                - /blueprint/blueprint.yaml
                # In a pod without a kubeconfig this is the cluster that it runs in.
                - --live
                - kubernetes
                - --region
                - home
                # The status is for alerts, which read the metrics; a failed job says that the comparison itself failed.
                - --exit-zero
                - --push
                - http://pushgateway.monitoring.svc:9091/metrics/job/hagen_diff/region/home
              resources:
                requests:
                  cpu: 100m
                  memory: 128Mi
                limits:
                  memory: 512Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop:
                    - ALL
              volumeMounts:
                - name: blueprint
                  mountPath: /blueprint
                  readOnly: true
          volumes:
            - name: blueprint
              configMap:
                name: hagen-drift-blueprint
