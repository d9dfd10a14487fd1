# Two replicas of "tenure cron": each job in the crontab runs on only one of them. Requires ../rights.yaml.
# The image is built in ../../container. Your own image needs tenure, /bin/sh and the jobs' programs.
apiVersion: v1
kind: ConfigMap
metadata:
  name: crontab
data: # the replicas pick up changes without a restart
  crontab: |
    # tenure: hello --max-runtime 30s
    * * * * * echo "hello from $(hostname)"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cron
spec:
  replicas: 2
  selector:
    matchLabels: {app: cron}
  template:
    metadata:
      labels: {app: cron}
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp}
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: cron}}}}
      serviceAccountName: worker
      terminationGracePeriodSeconds: 86500 # an old pod finishes its running jobs, for up to a day; limit them with --max-runtime
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      volumes:
        - {name: crontab, configMap: {name: crontab}}
        - {name: tmp, emptyDir: {}}
      containers:
        - name: cron
          image: tenure-example
          imagePullPolicy: IfNotPresent
          command: [tenure]
          args: [cron, /etc/tenure/crontab, --name=cron, "--listen=:9100", --listen-anywhere]
          env: [{name: TENURE_STORE, value: "kube:///worker?label=app=worker"}]
          volumeMounts:
            - {name: crontab, mountPath: /etc/tenure} # a subPath mount would not get updates
            - {name: tmp, mountPath: /tmp}
          ports:
            - {name: tenure, containerPort: 9100}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          readinessProbe:
            httpGet: {path: /readyz, port: tenure}
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: tenure}
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
---
# Keeps one replica running during a node drain, so no scheduled time is missed.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cron
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app: cron}
