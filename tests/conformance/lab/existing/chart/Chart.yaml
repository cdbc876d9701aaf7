apiVersion: v2
name: cluster
description: Stands in for the chart cloudnative-pg/cluster. It writes the fields that this chart writes with in-tree backups to S3.
version: 0.1.0
