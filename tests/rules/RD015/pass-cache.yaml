# Without a fork, 80 % of the limit are enough.
apiVersion: hagen.dev/v1
kind: Overlay
redis:
  pages:
    topology: standalone
    use: cache
    image: registry.example.com/base/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
    memory: 2Gi
    resources:
      memory: 2560Mi
