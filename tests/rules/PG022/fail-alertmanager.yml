global:
  smtp_auth_password: correct-horse  # expect: PG022
route: {receiver: people}
receivers:
  - name: people
    pagerduty_configs:
      - routing_key: 0123456789abcdef  # expect: PG022
    slack_configs:
      - api_url: https://hooks.slack.example/services/T0/B0/x  # expect: PG022
        http_config:
          basic_auth:
            username: hagen
            password: correct-horse  # expect: PG022
    telegram_configs:
      - bot_token: q7Zk2m9Xw4  # expect: PG022
        api_url: https://api.telegram.example
