# Others route the alerts.
apiVersion: hagen.dev/v1
kind: Overlay
monitoring: {alertmanager: {existing: true}}
operations: {slack: null, deadMan: null}
