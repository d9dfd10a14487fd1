apiVersion: apps/v1
kind: Deployment
metadata:
  name: operator
spec:
  replicas: 2
  selector:
    matchLabels: {app: operator}
  template:
    metadata:
      labels: {app: operator}
    spec:
      serviceAccountName: operator
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints: # a deputy on the leader's node would fail with it
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: operator}
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: operator
          image: operator # yours
          imagePullPolicy: IfNotPresent
          args: [--leader-elect, "--metrics-bind-address=:8080", "--health-probe-bind-address=:8081"]
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: TENURE_LOCK_FILE, value: /run/tenure/lock}
          ports:
            - {name: peers, containerPort: 7480, protocol: UDP}
            - {name: metrics, containerPort: 8080}
          volumeMounts:
            - {name: tenure, mountPath: /run/tenure}
          resources:
            requests: {cpu: 100m, memory: 64Mi} # a leader that starves for 3 s loses its term
            limits: {memory: 128Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          livenessProbe: # it must not ask the API server
            httpGet: {path: /healthz, port: 8081}
          readinessProbe:
            httpGet: {path: /readyz, port: 8081}
      volumes:
        - {name: tenure, emptyDir: {medium: Memory}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: operator
spec:
  podSelector:
    matchLabels: {app: operator}
  ingress: # all other ports are closed, so add that of your webhooks
    - from: [{podSelector: {matchLabels: {app: operator}}}]
      ports: [{port: 7480, protocol: UDP}]
    - ports: [{port: 8080}]
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: operator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: operator
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, delete]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, list, watch, update]} # for your controllers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: operator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: operator}
subjects:
  - {kind: ServiceAccount, name: operator}
