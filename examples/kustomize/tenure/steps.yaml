# The component's steps, in order. Some names are sentences, because kustomize shows them in its errors.

# A replacement finds its source only by name, and a merge finds a container only by name. So both get fixed temporary
# names until the last step. A field that is absent is copied as null. A step can depend only on labels, so fields become labels.
apiVersion: builtin
kind: PatchTransformer
metadata: {name: begin}
target: {kind: Deployment, labelSelector: tenure=run}
patch: |-
  - {op: add, path: /saved, value: {volumes: "tenure-command,tenure-lock"}}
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
  - {op: copy, from: /spec/template/spec/containers/0/command, path: /saved/command}
  - {op: copy, from: /spec/template/spec/containers/0/ports, path: /saved/ports}
  - {op: copy, from: /metadata/labels, path: /saved/labels}
  - {op: copy, from: /saved/ports, path: /metadata/labels/tenure-ports}
  - {op: copy, from: /spec/template/spec/containers/0/readinessProbe, path: /metadata/labels/tenure-readiness}
  - {op: copy, from: /spec/template/spec/containers/0/livenessProbe, path: /metadata/labels/tenure-liveness}
  - {op: copy, from: /spec/template/spec/automountServiceAccountToken, path: /metadata/labels/tenure-token}
  - {op: copy, from: /spec/strategy, path: /metadata/labels/tenure-strategy}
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
metadata: {name: without-ports}
target: {kind: Deployment, labelSelector: tenure-ports=null}
patch: '- {op: add, path: /saved/ports, value: []}'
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
target: {kind: Deployment, labelSelector: "tenure-account in (,null)"}
patch: |-
  - {op: copy, from: /spec/template/spec/serviceAccount, path: /metadata/labels/tenure-account}
  - {op: copy, from: /spec/template/spec/serviceAccount, path: /spec/template/spec/serviceAccountName}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: without-account}
target: {kind: Deployment, labelSelector: "tenure-account in (,null)"}
patch: |-
  - {op: add, path: /metadata/labels/tenure-account, value: added}
  - {op: add, path: /spec/template/spec/serviceAccountName, value: DEPLOYMENT-tenure}
---
# Silently changing the service account would cost the pod its pull secrets and permissions.
apiVersion: builtin
kind: PatchTransformer
metadata: {name: refuse-the-default-account}
target: {kind: Deployment, labelSelector: tenure-account=default}
patch: |-
  - {op: test, value: refused, path: "/other pods share the service account default: name another account or none, and give the pod any imagePullSecrets and rights that it needs from default"}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: refuse-a-pod-without-token}
target: {kind: Deployment, labelSelector: tenure-token=false}
patch: |-
  - {op: test, value: refused, path: "/remove automountServiceAccountToken: Tenure needs the token of the service account, and all containers of the pod get it"}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: with-strategy}
target: {kind: Deployment, labelSelector: "tenure=run,tenure-strategy!=null"}
patch: |-
  - {op: copy, from: /spec/strategy/type, path: /metadata/labels/tenure-strategy}
  - {op: copy, from: /spec/strategy/rollingUpdate, path: "/saved/remove strategy: the component sets maxSurge 1 and maxUnavailable 0, so your nodes need room for one more pod"}
  - {op: test, value: null, path: "/saved/remove strategy: the component sets maxSurge 1 and maxUnavailable 0, so your nodes need room for one more pod"}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: refuse-recreate}
target: {kind: Deployment, labelSelector: tenure-strategy=Recreate}
patch: |-
  - {op: test, value: refused, path: "/remove strategy: old and new pods must run together, and only one works; for a ReadWriteOnce volume, require one node with podAffinity"}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: deployment}
target: {kind: Deployment, labelSelector: tenure=run}
path: deployment.yaml
---
# A merge would overwrite your values for these fields, so the merge only created their parents.
apiVersion: builtin
kind: PatchTransformer
metadata: {name: after-the-merge}
target: {kind: Deployment, labelSelector: tenure=run}
patch: |-
  - {op: copy, from: /spec/template/spec/containers/0/env/0/value, path: "/saved/rename your variable POD_NAME: the component sets it"}
  - {op: test, value: null, path: "/saved/rename your variable POD_NAME: the component sets it"}
  - {op: copy, from: /spec/template/spec/containers/0/env/1/value, path: "/saved/rename your variable POD_IP: the component sets it"}
  - {op: test, value: null, path: "/saved/rename your variable POD_IP: the component sets it"}
  - {op: copy, from: /spec/template/spec/containers/0/env/0/valueFrom/fieldRef/fieldPath, path: /metadata/labels/tenure-name}
  - {op: copy, from: /spec/template/spec/containers/0/env/1/valueFrom/fieldRef/fieldPath, path: /metadata/labels/tenure-ip}
  - {op: add, path: /spec/template/spec/containers/0/env/0/valueFrom/fieldRef/fieldPath, value: metadata.name}
  - {op: copy, from: /spec/template/spec/containers/0/env/4, path: "/saved/remove the variable TENURE_STORE: the component sets it, and --store names another store"}
  - {op: test, value: {name: TENURE_STORE}, path: "/saved/remove the variable TENURE_STORE: the component sets it, and --store names another store"}
  - {op: add, path: /spec/template/spec/containers/0/env/4/value, value: "kube:///$(TENURE_DEPLOYMENT)"}
  - {op: copy, from: /spec/template/metadata/annotations/cluster-autoscaler.kubernetes.io~1safe-to-evict-local-volumes, path: /metadata/labels/tenure-volumes}
  - {op: copy, from: /spec/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution, path: /metadata/labels/tenure-apart}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: refuse-another-pod-name}
target: {kind: Deployment, labelSelector: "tenure=run,tenure-name notin (null,metadata.name)"}
patch: |-
  - {op: test, value: refused, path: "/rename your variable POD_NAME: the component sets it"}
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: without-pod-ip}
target: {kind: Deployment, labelSelector: tenure-ip=null}
patch: '- {op: add, path: /spec/template/spec/containers/0/env/1/valueFrom/fieldRef/fieldPath, value: status.podIP}'
---
apiVersion: builtin
kind: PatchTransformer
metadata: {name: without-anti-affinity}
target: {kind: Deployment, labelSelector: tenure-apart=null}
patch: |-
  - {op: add, path: /spec/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution, value: []}
---
# The scheduler normalizes weights, so a weight of 1 has full effect on its own, but yields to any heavier terms of yours.
apiVersion: builtin
kind: PatchTransformer
metadata: {name: prefer-different-nodes}
target: {kind: Deployment, labelSelector: tenure=run}
patch: |-
  - {op: add, path: /saved/term, value: {weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname}}}
  - {op: copy, from: /spec/selector, path: /saved/term/podAffinityTerm/labelSelector}
  - {op: move, from: /saved/term, path: /spec/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/-}
---
# The leader is not ready while its release is on trial, but must still receive requests.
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
  # Only a target can search a list. It fails unless a word matches the regular expression, and changes only a copy.
  - source: {name: exactly-one-Deployment-needs-the-label-tenure-run}
    targets:
      - select: {kind: Deployment, labelSelector: tenure=run}
        reject: [{labelSelector: "tenure-readiness=null,tenure-liveness=null"}]
        fieldPaths: ["saved.command.[=--check-cmd|a standby would fail readinessProbe and livenessProbe: give their check to --check-cmd in command, or remove them]"]
  # cluster-autoscaler will not remove a node if a pod on it has an emptyDir that is not listed in this annotation.
  - source: {name: exactly-one-Deployment-needs-the-label-tenure-run, fieldPath: saved.volumes}
    targets:
      - select: {kind: Deployment, labelSelector: tenure-volumes=null}
        fieldPaths: ["spec.template.metadata.annotations.[cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes]"]
        options: {create: true}
      - select: {kind: Deployment, labelSelector: "tenure=run,tenure-volumes!=null"}
        fieldPaths: ["spec.template.metadata.annotations.[cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes]"]
        options: {delimiter: ",", index: -1}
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
# These flags come before yours, so yours override them; tenure recognizes their end by this --lock-file.
# The TTL survives a 24 s store outage.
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
  # A merge keeps only one name per port. The program may use 9100 for its metrics.
  - {op: add, path: /saved/ports/0, value: {name: tenure, containerPort: 7481}}
  - {op: move, from: /saved/ports, path: /spec/template/spec/containers/0/ports}
  - {op: move, from: /saved/container, path: /spec/template/spec/containers/0/name}
  - {op: move, from: /saved/name, path: /metadata/name}
  - {op: move, from: /saved/labels, path: /metadata/labels}
  - {op: remove, path: /saved}
