# Puts the Deployment with the label "tenure: run" under Tenure, and lets each Service with the label
# "tenure: leader" reach only its leader. docs/guide/kubernetes.md explains it, and ../shop uses it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [rights.yaml]
transformers: [steps.yaml]
configurations: [names.yaml]
