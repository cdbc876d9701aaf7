groups:
  - name: queue
    rules:
      - alert: QueueIsLong
        expr: queue_length > 100
        for: 5m
        labels:
          severity: '{{ if gt $value 900.0 }}critical{{ else }}warning{{ end }}'
          length: '{{ $value }}'  # expect: AL119
