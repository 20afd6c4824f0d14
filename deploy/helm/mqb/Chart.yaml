apiVersion: v2
name: mqb
description: Runs mqb routes
type: application
version: 0.3.0
kubeVersion: ">=1.25.0-0"
