# Writes an hourly backup to the volume licet-backup, which keeps several generations for each cluster.
# Include that volume in your usual volume backups.
apiVersion: batch/v1
kind: CronJob
metadata: {name: licet-backup}
spec:
  schedule: "17 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 1800
      template:
        spec:
          restartPolicy: OnFailure
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: backup
              image: licet
              args: [cluster, backup, /var/lib/licet]
              env:
                - {name: LICET_ENDPOINTS, value: "https://licet:7001"}
                - {name: LICET_CA, value: /run/licet/ca.pem}
                - {name: LICET_TOKEN_FILE, value: /run/licet/token}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: secrets, mountPath: /run/licet, readOnly: true}
                - {name: data, mountPath: /var/lib/licet}
          volumes:
            - name: secrets
              secret: {secretName: licet, defaultMode: 288, items: [{key: ca.pem, path: ca.pem}, {key: token, path: token}]}
            - {name: data, persistentVolumeClaim: {claimName: licet-backup}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: licet-backup}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
