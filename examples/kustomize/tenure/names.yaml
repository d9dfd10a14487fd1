# These fields hold the Deployment's name, and follow a namePrefix or nameSuffix. Otherwise two copies
# in one namespace would share one election, and take the label from each other.
nameReference:
  - kind: Deployment
    fieldSpecs:
      - {kind: Deployment, path: spec/template/metadata/annotations/tenure-deployment}
      - {kind: Service, path: spec/selector/tenure-leader}
