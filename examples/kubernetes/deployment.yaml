# Three members, of which one runs the program "work". The image is that of ../container.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
spec:
  replicas: 3
  strategy: # an old pod must remain, to take the work back from a broken release
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: worker}
  template:
    metadata:
      labels: {app: worker}
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: lock}
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: worker}}}}
      serviceAccountName: worker
      terminationGracePeriodSeconds: 30 # longer than --grace, so that the leader can resign
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      volumes: [{name: lock, emptyDir: {}}]
      containers:
        - name: worker
          image: tenure-example
          imagePullPolicy: IfNotPresent
          command: [tenure]
          # The TTL outlasts an outage of 24 s. Without --check-cmd, a release is proved when it has led for --check-start.
          args: [run, worker, "--id=$(POD_NAME)", "--release=$(RELEASE)", --check-start=20s, --ttl=30s, --heartbeat=2s, --grace=20s, "--listen=:9100", --listen-anywhere, --lock-file=/lock/tenure, --, work]
          volumeMounts: [{name: lock, mountPath: /lock}] # after a kill, the restarted container ends its old lease at once
          env:
            - {name: TENURE_STORE, value: "kube:///worker?label=app=worker"} # in the namespace of the pod
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}} # for --peer-listen, if you add it
            - {name: RELEASE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['pod-template-hash']"}}}
          ports:
            - {name: tenure, containerPort: 9100}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 128Mi}
          # A pod is ready once its release has led, even while it waits.
          readinessProbe:
            httpGet: {path: /readyz, port: tenure}
            periodSeconds: 2
            timeoutSeconds: 5
          # Unlike /healthz, this succeeds while the store is away, which no restart would mend.
          livenessProbe:
            httpGet: {path: /livez, port: tenure}
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
---
# A drain of nodes leaves a standby, which takes over at once.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: worker
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # a broken release must not block a drain
  selector:
    matchLabels: {app: worker}
