---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: etcdclusters.etcd.clay.io
spec:
  group: etcd.clay.io
  names:
    kind: EtcdCluster
    listKind: EtcdClusterList
    plural: etcdclusters
    singular: etcdcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.phase
      name: Phase
      type: string
    - description: Healthy members, and all
      jsonPath: .status.healthyMembers
      name: Healthy
      type: string
    - jsonPath: .status.members[0].version
      name: Version
      type: string
    - jsonPath: .status.conditions[?(@.type=="Monitored")].status
      name: Monitored
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Healthy")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          EtcdCluster is an etcd cluster for etcd-monitor to monitor. In metrics, alerts and on the
          status page, it has the name NAMESPACE/NAME. Deleting the object ends the monitoring and
          does not touch etcd.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: EtcdClusterSpec says where the cluster is, and how to log
              in.
            properties:
              clusterType:
                description: 'Where the cluster comes from: "imported" is one that
                  exists already.'
                enum:
                - imported
                type: string
              endpoints:
                description: |-
                  Client addresses of members, such as https://10.0.0.1:2379. One is enough, as the other
                  members are discovered, unless the Secret has a password. Without this field, the addresses come from the annotations
                  importedAddr and extClientURL.
                items:
                  type: string
                type: array
              secureConfig:
                description: The credentials for etcd. Not needed if it accepts anonymous
                  clients.
                properties:
                  tlsSecret:
                    description: |-
                      A Secret in the namespace of this object, with any of these keys: ca.crt to verify
                      etcd; tls.crt and tls.key for a client certificate; username and password. After a
                      change, etcd-monitor connects anew: within 30 seconds with up to 300 objects, and within
                      two minutes with 1,000.
                    properties:
                      name:
                        default: ""
                        description: |-
                          name of the referent.
                          This field is effectively required, but due to backwards compatibility is
                          allowed to be empty. Instances of this type with an empty value here are
                          almost certainly wrong.
                          More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                        type: string
                    type: object
                    x-kubernetes-map-type: atomic
                type: object
              size:
                description: 'For your information: the number of members.'
                format: int32
                minimum: 0
                type: integer
              storageBackend:
                description: 'For your information: the API version that clients use.
                  etcd-monitor always uses v3.'
                enum:
                - v2
                - v3
                type: string
              version:
                description: For your information. The versions that members run are
                  in status.members.
                type: string
            type: object
          status:
            description: |-
              EtcdClusterStatus is what etcd-monitor last reported about the cluster. It is not updated while
              no operator is running.
            properties:
              conditions:
                description: |-
                  Monitored: whether etcd-monitor has loaded this generation of the object; its message also
                  names what is ignored. Healthy: whether the cluster is, as seen with these endpoints and
                  credentials. SecretCurrent, if the object names a Secret: whether that could be read; if
                  not, an earlier copy may be in use.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      default: ""
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              healthyMembers:
                description: The number of healthy members and of all, such as 2/3.
                type: string
              members:
                description: The members, including learners, by name.
                items:
                  description: EtcdMember is a member of the cluster.
                  properties:
                    endpoint:
                      description: The client URL that the member advertises.
                      type: string
                    extensionClientUrl:
                      description: Its URL in the annotation extClientURL.
                      type: string
                    isLearner:
                      description: A learner receives all data, but does not vote.
                      type: boolean
                    memberId:
                      description: The ID in hexadecimal, as printed by etcdctl.
                      type: string
                    name:
                      description: Empty if the member has never started.
                      type: string
                    state:
                      description: healthy, degraded, unhealthy or unknown.
                      type: string
                    version:
                      description: The version of etcd. Empty if the member does not
                        respond.
                      type: string
                  type: object
                type: array
              phase:
                description: |-
                  Running: the cluster is healthy; Degraded: the cluster works, but needs attention; Unhealthy: it does not serve
                  requests, or is about to stop; Unknown: see the conditions.
                type: string
              serviceName:
                description: The first of the addresses that the object gives.
                type: string
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
