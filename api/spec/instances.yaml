routes:
  - route: GET /v1/instances
    operationId: listInstances
    kinds: [read, MayList]
    summary: Lists the instances, by serial number.
    description: Listed instances have no `key`.
    parameters: [ContractFilter, AfterInstance, Limit]
    responses:
      200: {description: A page of instances., schema: InstanceList}
    problems: [contract_ambiguous]

  - route: POST /v1/instances
    operationId: createInstance
    kinds: [write, MayManageInstances]
    summary: Creates an instance of a contract (rules I1, I4).
    description: The answer has the serial number and the signed license key.
    body: {schema: InstanceCreation}
    responses:
      200: {description: "What a dry run would create, without `key`.", schema: Instance}
      201: {description: The instance., schema: Instance, headers: [Location]}
    problems: [contract_ambiguous, contract_not_found, contract_ended, contract_exhausted, instance_exists, share_exceeded, customer_limit_reached]
    client: |
      // CreateInstanceFor is like CreateInstance, but can set all fields, such as the site.
      CreateInstanceFor(creation apiv1.InstanceCreation)

  - route: GET /v1/instances/{serial}
    operationId: getInstance
    kinds: [read, MayReadInstance, scoped]
    summary: Returns an instance.
    parameters: [Serial]
    responses:
      200: {description: The instance., schema: Instance, headers: [ETag]}
    problems: [instance_not_found, instance_removed]
    client: Instance(serial uint64)

  - route: PATCH /v1/instances/{serial}
    operationId: resizeInstance
    kinds: [replace, MayManageInstances, scoped]
    summary: Changes the allocation of the areas that you name (rules I1, I2, I4).
    description: You can always reduce an allocation. The answer has the new license key; the old one is now refused.
    parameters: [Serial]
    body: {schema: InstanceChange}
    responses:
      200: {description: The instance., schema: Instance}
    problems: [instance_not_found, contract_ended, contract_exhausted, share_exceeded, instance_removed]
    client: |
      // ChangeInstance changes the fields that are set in change. The allocation works as in
      // ResizeInstance. An empty site removes the site.
      ChangeInstance(serial uint64, change apiv1.InstanceChange)

  - route: DELETE /v1/instances/{serial}
    operationId: removeInstance
    kinds: [write, MayManageInstances, scoped]
    summary: Removes an instance (rule I3).
    description: >-
      The instance stops, its key ends, and its allocation is free at once. Its serial number is never used again. The answer shows the instance as
      it was.
    parameters: [Serial]
    responses:
      200: {description: The instance., schema: Instance}
    problems: [instance_not_found, instance_removed]
    client: |
      // RemoveInstance removes an instance (rule I3). The answer holds the instance as it was before.
      RemoveInstance(serial uint64)

  - route: GET /v1/instances/{serial}/key
    operationId: getInstanceKey
    kinds: [read, MayReadKey, scoped]
    summary: Returns the license key in force (rule I4).
    parameters: [Serial, ProofVersion]
    responses:
      200: {description: The license key., schema: LicenseKey}
    problems: [instance_not_found, instance_removed]

parameters:
  AfterInstance:
    name: after
    in: query
    description: Lists the instances after this serial number; use `next` of the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
  ContractFilter:
    name: contract
    in: query
    description: Lists the instances of this contract only.
    schema: ContractName
  Serial:
    name: serial
    in: path
    required: true
    description: The instance's serial number.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 7

schemas:
  InstanceCreation:
    noun: true
    required: [contract, name, allocation]
    properties:
      contract: ContractName
      name: Name
      allocation: SomeQuantities
      site: {like: PoolDefinition}
      note: {like: PoolDefinition}
    example: {contract: acme-2026, name: bordeaux, allocation: {primary: 15}}

  InstanceChange:
    noun: true
    minProperties: 1
    properties:
      allocation: {allOf: [SomeQuantities], x-go-type: Quantities}
      site: {like: PoolDefinition, minLength: 0, pattern: "^([A-Za-z0-9][A-Za-z0-9._-]*)?$", description: "The site whose site-operators may change it from now on; empty: only operators.", pointer: true}
      note: {like: PoolDefinition, minLength: 0, description: "The new note; empty: none.", pointer: true}
    example: {allocation: {primary: 10}}

  InstanceState:
    description: >-
      `ended`: the contract is past expiry and grace; `over_allocation`: accounts must go; `not_activated`: the key was
      never presented; `removed`: only in the answer to a removal.
    type: string
    enum: [active, over_allocation, not_activated, ended, removed]

  InstanceArea:
    required: [allocation, must_remove]
    properties:
      allocation: Count
      active: {type: integer, format: uint64, minimum: 0, description: "The active accounts that licet keeps for the instance, or that it last reported; absent if licet keeps none and it never reported.", pointer: true}
      blocked: {type: integer, format: uint64, minimum: 0, description: "The blocked accounts that licet keeps for it, if any."}
      waiting: {type: integer, format: uint64, minimum: 0, description: "Those of them that wait for a seat (rule A3); not in answers to changes."}
      short_since: {type: string, format: date-time, description: "When the full area first stopped somebody (rule A6); not in answers to changes."}
      must_remove: {type: integer, format: uint64, minimum: 0, description: How many active accounts must go (rule I5).}

  Instance:
    required: [serial, contract, name, state, areas, key_revision, expiry, grace_days, ends, created]
    properties:
      serial: {type: integer, format: uint64, minimum: 1}
      contract: ContractName
      name: Name
      site: {like: PoolDefinition}
      note: {like: PoolDefinition}
      dormant_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: "Accounts are blocked after so many days without a login; absent if there is no such rule (rule A9)."}
      state: InstanceState
      areas: {type: object, additionalProperties: InstanceArea, description: "All areas that are allocated or reported, by name."}
      key_revision: {type: integer, format: uint64, minimum: 1, description: The revision of the license key in force (rule I4).}
      key: {type: string, description: The signed license key; only in answers to creation and resizing.}
      expiry: {type: string, format: date-time, description: The contract's expiry.}
      grace_days: {type: integer, format: uint32, minimum: 0, maximum: 3650}
      ends: {type: string, format: date-time, description: When the instance stops (rule C5).}
      created: {type: string, format: date-time}
      activated: {type: string, format: date-time, description: The last activation.}
      activated_revision: {type: integer, format: uint64, minimum: 1, description: The revision of the key presented last., pointer: true}
      revision: Revision
    example:
      serial: 1
      contract: acme-2026
      name: bordeaux
      state: over_allocation
      areas: {primary: {allocation: 10, active: 12, must_remove: 2}}
      key_revision: 2
      expiry: "2026-12-31T00:00:00Z"
      grace_days: 14
      ends: "2027-01-14T00:00:00Z"
      created: "2026-09-01T08:01:00Z"
      activated: "2026-09-01T08:05:00Z"
      activated_revision: 2

  InstanceList:
    required: [instances]
    properties:
      instances: {type: array, items: Instance}
      next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one.}

  LicenseKey:
    required: [serial, revision, key]
    properties:
      serial: {type: integer, format: uint64, minimum: 1}
      revision: {type: integer, format: uint64, minimum: 1}
      key: {type: string}
      proof: {type: string, description: "What leads from the vendor to the key, for `licet verify` and programs; absent if the contract is for any cluster."}
    example: {serial: 1, revision: 2, key: "licet-key-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl"}
