# The steps of the component, in their order. Some names are sentences, because kustomize shows them in its errors.

# A replacement finds its source only by name, and a merge finds a container only by name. So both get known
# names until the last step. A field that is absent is copied as null.
apiVersion: builtin
kind: PatchTransformer
metadata: {name: begin}
target: {kind: Deployment, labelSelector: tenure=run}
patch: |-
  - {op: add, path: /saved, value: {}}
  - {op: copy, from: /spec/template/spec/containers/0/command, path: "/saved/the first container needs command: [tenure, run, NAME, --, PROGRAM]"}
  - {op: test, value: tenure, path: "/saved/the first container needs command: [tenure, run, NAME, --, PROGRAM]/0"}
  - {op: test, value: run, path: "/saved/the first container needs command: [tenure, run, NAME, --, PROGRAM]/1"}
  # A hand-over stops the program without the kubelet, and starts it long after its container.
  - {op: copy, from: /spec/template/spec/containers/0/lifecycle, path: "/saved/remove lifecycle: give a preStop hook to --pre-stop, and run a postStart hook from the start script"}
  - {op: test, value: null, path: "/saved/remove lifecycle: give a preStop hook to --pre-stop, and run a postStart hook from the start script"}
  - {op: copy, from: /spec/template/spec/containers/0/startupProbe, path: "/saved/remove startupProbe: give its whole time to --check-start"}
  - {op: test, value: null, path: "/saved/remove startupProbe: give its whole time to --check-start"}
  - {op: copy, from: /metadata/name, path: /saved/name}
  - {op: copy, from: /spec/template/spec/containers/0/name, path: /saved/container}
  - {op: copy, from: /metadata/namespace, path: /metadata/labels/tenure-namespace}
  - {op: copy, from: /spec/template/spec/serviceAccountName, path: /metadata/labels/tenure-account}
  - {op: copy, from: /spec/template/spec/terminationGracePeriodSeconds, path: /metadata/labels/tenure-seconds}
  - {op: replace, path: /metadata/name, value: exactly-one-Deployment-needs-the-label-tenure-run}
  - {op: replace, path: /spec/template/spec/containers/0/name, value: FIRST}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: without-namespace}
target: {kind: Deployment, labelSelector: tenure-namespace=null}
patch: '- {op: add, path: /metadata/labels/tenure-namespace, value: NONE}'
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: without-grace-period}
target: {kind: Deployment, labelSelector: tenure-seconds=null}
patch: '- {op: add, path: /metadata/labels/tenure-seconds, value: "30"}'
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: account-in-the-deprecated-field}
target: {kind: Deployment, labelSelector: tenure-account=null}
patch: |-
  - {op: copy, from: /spec/template/spec/serviceAccount, path: /metadata/labels/tenure-account}
  - {op: copy, from: /spec/template/spec/serviceAccount, path: /spec/template/spec/serviceAccountName}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: without-account}
target: {kind: Deployment, labelSelector: tenure-account=null}
patch: |-
  - {op: add, path: /metadata/labels/tenure-account, value: added}
  - {op: add, path: /spec/template/spec/serviceAccountName, value: DEPLOYMENT-tenure}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: deployment}
target: {kind: Deployment, labelSelector: tenure=run}
path: deployment.yaml
---
# The leader is not ready while its release is on trial, and must get requests all the same.
apiVersion: builtin
kind: PatchTransformer
metadata: {name: services}
target: {kind: Service, labelSelector: tenure=leader}
patch: |-
  - {op: add, path: /spec/selector/tenure-leader, value: DEPLOYMENT}
  - {op: add, path: /spec/publishNotReadyAddresses, value: true}
---
apiVersion: builtin
kind: ReplacementTransformer
metadata: {name: fill-in}
replacements:
  - source: {name: exactly-one-Deployment-needs-the-label-tenure-run, fieldPath: metadata.labels.tenure-namespace}
    targets:
      - {select: {name: DEPLOYMENT-tenure}, fieldPaths: [metadata.namespace], options: {create: true}}
  - source: {name: exactly-one-Deployment-needs-the-label-tenure-run, fieldPath: metadata.labels.tenure-account}
    targets:
      - {select: {kind: ServiceAccount, name: DEPLOYMENT-tenure}, fieldPaths: [metadata.labels.tenure-account], options: {create: true}}
  - source: {name: exactly-one-Deployment-needs-the-label-tenure-run, fieldPath: metadata.labels.tenure-seconds}
    targets:
      - select: {kind: Deployment, labelSelector: tenure=run}
        fieldPaths: ["spec.template.spec.containers.0.env.[name=TENURE_TENTH].value"]
        options: {delimiter: 00ms}
  - source: {name: exactly-one-Deployment-needs-the-label-tenure-run, fieldPath: saved.name}
    targets:
      - {select: {kind: Deployment, labelSelector: tenure=run}, fieldPaths: [spec.template.metadata.annotations.tenure-deployment]}
      - {select: {kind: Service, labelSelector: tenure=leader}, fieldPaths: [spec.selector.tenure-leader]}
      - {select: {kind: Deployment, labelSelector: tenure-account=added}, fieldPaths: [spec.template.spec.serviceAccountName], options: {delimiter: "-"}}
      - {select: {kind: RoleBinding, name: DEPLOYMENT-tenure}, fieldPaths: [roleRef.name], options: {delimiter: "-"}}
  - source: {name: exactly-one-Deployment-needs-the-label-tenure-run, fieldPath: spec.template.spec.serviceAccountName}
    targets:
      - {select: {kind: RoleBinding, name: DEPLOYMENT-tenure}, fieldPaths: [subjects.0.name]}
      - {select: {kind: RoleBinding, name: DEPLOYMENT-tenure}, fieldPaths: [metadata.name], options: {delimiter: ":", index: 1}}
  - source: {name: exactly-one-Deployment-needs-the-label-tenure-run, fieldPath: saved.name}
    targets:
      - {select: {name: DEPLOYMENT-tenure}, fieldPaths: [metadata.name], options: {delimiter: "-"}}
      - {select: {kind: RoleBinding, labelSelector: tenure=rights}, fieldPaths: [metadata.name], options: {delimiter: "-"}}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: drop-absent-namespace}
target: {namespace: NONE}
patch: "- {op: remove, path: /metadata/namespace}"
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: drop-unused-account}
target: {kind: ServiceAccount, labelSelector: "tenure-account,tenure-account!=added"}
patch: "{apiVersion: v1, kind: ServiceAccount, metadata: {name: unused}, $patch: delete}"
---
# The flags stand before those of the team, which therefore override them. The TTL outlasts an outage of 24 s.
apiVersion: builtin
kind: PatchTransformer
metadata: {name: end}
target: {kind: Deployment, labelSelector: tenure=run}
patch: |-
  - {op: replace, path: /spec/template/spec/containers/0/command/0, value: /opt/tenure/tenure}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: --lock-file=/opt/tenure-lock/lock}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: --listen-anywhere}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: "--listen=:7481"}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: --grace=$(TENURE_GRACE)}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: --heartbeat=2s}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: --ttl=30s}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: --pod-label=tenure-leader=$(TENURE_DEPLOYMENT)}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: --release=$(TENURE_RELEASE)}
  - {op: add, path: /spec/template/spec/containers/0/command/2, value: --id=$(POD_NAME)}
  - {op: move, from: /saved/container, path: /spec/template/spec/containers/0/name}
  - {op: move, from: /saved/name, path: /metadata/name}
  - {op: remove, path: /saved}
  - {op: remove, path: /metadata/labels/tenure-namespace}
  - {op: remove, path: /metadata/labels/tenure-account}
  - {op: remove, path: /metadata/labels/tenure-seconds}
