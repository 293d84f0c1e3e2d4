apiVersion: v2
name: stele
description: One institution of a Stele network, with its node, custodian and gateway
version: 0.2.0
appVersion: 0.2.0
kubeVersion: '>=1.25.0-0'
