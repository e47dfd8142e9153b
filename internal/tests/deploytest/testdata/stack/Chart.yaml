apiVersion: v2
name: stack
description: For tests, those defaults of kube-prometheus-stack 88.5.3 that affect the alerts of a neighbour.
version: 88.5.3
