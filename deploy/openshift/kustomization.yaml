# `oc apply -k` starts the nodes of ../kubernetes on OpenShift, which assigns their user and group ids itself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../kubernetes]
patches:
  - target: {kind: StatefulSet}
    patch: '[{"op": "remove", "path": "/spec/template/spec/securityContext/fsGroup"}]'
  - target: {kind: CronJob}
    patch: '[{"op": "remove", "path": "/spec/jobTemplate/spec/template/spec/securityContext/fsGroup"}]'
