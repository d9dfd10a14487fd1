# Kubernetes may start two pods for one time of a CronJob. With "tenure once", only one of them does the job,
# and the other ends with 0. It needs ../rights.yaml. The image is that of ../../container.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup
spec:
  schedule: "0 3 * * *" # the same schedule and zone as below
  timeZone: UTC
  jobTemplate:
    spec:
      # After a failure, each new pod tries again, so the Job fails if the command does. A pod that may not try would
      # end with 0, and the Job would be Complete. So keep the flag for retries below, and these two lines.
      backoffLimit: 2 # Tenure gives a time up after three lost tries
      template:
        spec:
          restartPolicy: Never # Tenure tries once on each host, and a restarted container has the same host name
          serviceAccountName: worker
          securityContext:
            runAsNonRoot: true
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: tenure-example
              imagePullPolicy: IfNotPresent
              command: [tenure, once, backup, "--schedule=0 3 * * *", --time-zone=UTC, --retry=failed, --max-runtime=2h, --]
              args: [echo, backing up] # your program
              env: [{name: TENURE_STORE, value: "kube:///worker?label=app=worker"}]
              resources:
                requests: {cpu: 100m, memory: 64Mi}
                limits: {memory: 128Mi}
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
