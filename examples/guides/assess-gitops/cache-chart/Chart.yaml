apiVersion: v2
name: cache
description: Stands in for a remote chart, so that the guide needs no download.
version: 1.0.0
