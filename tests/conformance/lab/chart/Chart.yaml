apiVersion: v2
name: shop
description: A release to hand over, with an application and its database.
version: 1.0.0
