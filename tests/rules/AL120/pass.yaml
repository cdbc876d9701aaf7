# Mail takes the warnings.
apiVersion: hagen.dev/v1
kind: Overlay
operations:
  slack: null
  smtp: {host: "smtp.example.org:587", from: alerts@example.org}
  contacts: {on-call: {email: on-call@example.org}}
