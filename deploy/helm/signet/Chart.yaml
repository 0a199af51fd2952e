apiVersion: v2
name: signet
description: A cluster of three Signet nodes, for key management and signing
version: 0.0.0 # scripts/release puts the release's version here
kubeVersion: ">= 1.30.0-0" # for the sleep action of preStop
