apiVersion: v2
name: stele
description: One institution of a Stele network, with its node, custodian and gateway
version: 0.1.0
appVersion: 0.1.0
kubeVersion: '>=1.25.0-0'
