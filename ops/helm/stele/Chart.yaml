apiVersion: v2
name: stele
description: One institution of a Stele network, with its node, custodian and gateway
version: 0.7.0-dev
appVersion: 0.7.0-dev
kubeVersion: '>=1.25.0-0'
