# CRDs for scalers.py, with only the fields that it uses. The API server drops any other field, so a
# misspelled patch fails the test.
---
# KEDA 2.15, "ScaledObject specification" (keda.sh/docs/2.15/reference/scaledobject-spec).
# KEDA's controller applies the defaults of the three counts, so an absent count stays absent.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: scaledobjects.keda.sh}
spec:
  group: keda.sh
  scope: Namespaced
  names: {kind: ScaledObject, plural: scaledobjects}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [scaleTargetRef, triggers]
              properties:
                scaleTargetRef:
                  type: object
                  required: [name]
                  properties: {apiVersion: {type: string}, kind: {type: string}, name: {type: string}}
                idleReplicaCount: {type: integer}
                minReplicaCount: {type: integer}
                maxReplicaCount: {type: integer}
                triggers: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
# Argo Rollouts, "Horizontal Pod Autoscaling" (argoproj.github.io/argo-rollouts/features/hpa-support),
# for argoproj.io/v1alpha1 as in release 1.8.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rollouts.argoproj.io}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: Rollout, plural: rollouts}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.HPAReplicas}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                replicas: {type: integer}
                selector: {type: object, x-kubernetes-preserve-unknown-fields: true}
                template: {type: object, x-kubernetes-preserve-unknown-fields: true}
                strategy: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status:
              type: object
              properties:
                observedGeneration: {type: string}
                phase: {type: string}
                replicas: {type: integer}
                updatedReplicas: {type: integer}
                readyReplicas: {type: integer}
                availableReplicas: {type: integer}
                HPAReplicas: {type: integer}
