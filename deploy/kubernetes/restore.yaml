# Restores the newest backup on the volume licet-backup that belongs to the same cluster as the recovery file.
# Set your image below. On OpenShift, also delete fsGroup.
# CLUSTER-ID is the id of the cluster to overwrite. Run `/licet cluster keys` in one of its pods to see it.
#
#   kubectl create secret generic licet-recovery --from-file=file=RECOVERY-FILE --from-literal=password=PASSWORD --from-literal=into=CLUSTER-ID
#   kubectl create -f deploy/kubernetes/restore.yaml
#   kubectl logs --follow --pod-running-timeout=5m job/licet-restore
#   kubectl delete job/licet-restore secret/licet-recovery
apiVersion: batch/v1
kind: Job
metadata: {name: licet-restore}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: restore
          image: licet:dev
          args: [cluster, restore, /var/lib/licet, --into, $(INTO), --recovery-file, /run/recovery/file]
          env:
            - {name: INTO, valueFrom: {secretKeyRef: {name: licet-recovery, key: into}}}
            - {name: LICET_KEY_PASSWORD, valueFrom: {secretKeyRef: {name: licet-recovery, key: password}}}
            - name: LICET_ENDPOINTS   # not the service, which could pass the backup to a pod that is not the leader
              value: https://licet-0.licet-nodes:7001,https://licet-1.licet-nodes:7001,https://licet-2.licet-nodes:7001
            - {name: LICET_CA, value: /run/licet/ca.pem}
            - {name: LICET_TOKEN_FILE, value: /run/licet/token}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: secrets, mountPath: /run/licet, readOnly: true}
            - {name: recovery, mountPath: /run/recovery, readOnly: true}
            - {name: data, mountPath: /var/lib/licet}
      volumes:
        - name: secrets
          secret: {secretName: licet, defaultMode: 288, items: [{key: ca.pem, path: ca.pem}, {key: token, path: token}]}
        - {name: recovery, secret: {secretName: licet-recovery, defaultMode: 288, items: [{key: file, path: file}]}}
        - {name: data, persistentVolumeClaim: {claimName: licet-backup}}
