routes:
  - route: GET /v1/instances
    operationId: listInstances
    kinds: [read, MayList]
    summary: Lists instances, sorted by serial number.
    description: The list doesn't include license keys.
    parameters: [ContractFilter, AfterInstance, Limit]
    responses:
      200: {description: A page of instances., schema: InstanceList}
    problems: [contract_ambiguous]
    client: |
      // Instances lists one page of instances, without their keys.
      Instances(page InstancePage)?ofContract=page.Contract&after=page.After&limit=page.Limit

      // AllInstances iterates over a contract's instances, or over all instances if contract is empty.
      AllInstances(contract string)?ofContract=contract&after=0

  - route: POST /v1/instances
    operationId: createInstance
    kinds: [write, MayManageInstances]
    summary: Creates an instance, with an allocation of a contract's named users.
    description: The response contains the serial number and the signed license key (rules I1, I4).
    body: {schema: InstanceCreation}
    responses:
      200: {description: "The instance that a dry run would create, without `key`.", schema: Instance}
      201: {description: The new instance., schema: Instance, headers: [Location]}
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
    summary: Changes the allocation, site or note of an instance.
    description: >-
      Areas that you omit keep their allocation. You can always reduce an allocation. The response contains a new
      license key, and the old key can no longer be activated (rules I1, I2, I4).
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
    summary: Removes an instance.
    description: >-
      The instance stops working, its license key becomes invalid, and its allocation is freed at once. Its serial
      number is never reused (rule I3).
    parameters: [Serial]
    responses:
      200: {description: The instance as it was before its removal., schema: Instance}
    problems: [instance_not_found, instance_removed]
    client: |
      // RemoveInstance removes an instance (rule I3). The answer holds the instance as it was before.
      RemoveInstance(serial uint64)

  - route: GET /v1/instances/{serial}/key
    operationId: getInstanceKey
    kinds: [read, MayReadKey, scoped]
    summary: Returns the current license key of an instance (rule I4).
    parameters: [Serial, ProofVersion]
    responses:
      200: {description: The license key., schema: LicenseKey}
    problems: [instance_not_found, instance_removed]

  - route: POST /v1/instances/{serial}/key
    operationId: replaceInstanceKey
    kinds: [write, MayManageInstances, scoped]
    summary: Replaces the license key of an instance (rule I14).
    description: All earlier keys stop working, and can't fetch the new one. The instance keeps its users and tokens.
    parameters: [Serial]
    responses:
      200: {description: "The instance, with its new key.", schema: Instance}
    problems: [instance_not_found, instance_removed]
    client: |
      // ReplaceInstanceKey gives an instance a new license key, and revokes all earlier ones (rule I14).
      ReplaceInstanceKey(serial uint64)

parameters:
  AfterInstance:
    name: after
    in: query
    description: Starts the page after the instance with this serial number. Use `next` from the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
  ContractFilter:
    name: contract
    in: query
    description: Lists only the instances of this contract.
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
    description: Changes to an instance. Omitted fields stay as they are.
    minProperties: 1
    properties:
      allocation: {allOf: [SomeQuantities], x-go-type: Quantities}
      site: {like: PoolDefinition, minLength: 0, pattern: "^([A-Za-z0-9][A-Za-z0-9._-]*)?$", pointer: true,
        description: "The new site, whose site operators may then manage the instance. An empty string removes the site."}
      note: {like: PoolDefinition, minLength: 0, pointer: true,
        description: The new note. An empty string removes the note.}
    example: {allocation: {primary: 10}}

  InstanceState:
    description: >-
      The state of an instance. `active`: it is activated and within its allocation. `over_allocation`: it has more
      active users than it may have. `not_activated`: it has never been activated. `ended`: the contract and its
      grace period have expired. `removed`: appears only in the response to a removal.
    type: string
    enum: [active, over_allocation, not_activated, ended, removed]

  InstanceArea:
    description: The allocation and the named users of one area of an instance.
    required: [allocation, must_remove]
    properties:
      allocation: Count
      limit:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of users who may be active, if the contracts leave the instance less than its allocation (rule C4).
          Otherwise omitted.
        pointer: true
      overdraft: {type: integer, format: uint64, minimum: 0,
        description: "The number of users who may be active beyond the allocation, including those who are (rule I15)."}
      active:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of active users that licet stores for the instance, or that the instance last reported. Omitted if
          licet stores none and the instance has never reported a count.
        pointer: true
      blocked: {type: integer, format: uint64, minimum: 0,
        description: "The number of blocked users that licet stores for the instance, if any."}
      waiting: {type: integer, format: uint64, minimum: 0,
        description: The number of blocked users who are waiting for a license (rule A3). Omitted in responses to writes.}
      short_since:
        type: string
        format: date-time
        description: >-
          When the current shortage began, which is the first time that the full area denied a user (rule A6). Omitted
          in responses to writes.
      must_remove: {type: integer, format: uint64, minimum: 0,
        description: The number of active users who must be removed or blocked to fit the allocation or `limit` (rule I5).}
      shrinks: AreaShrinking

  AreaShrinking:
    description: >-
      The next time that an area's contracts have fewer licenses than it has active users now, while its instances keep
      working (rule C11). The numbers cover all instances of those contracts. Omitted in responses to writes.
    required: [at, to, active]
    properties:
      at: {type: string, format: date-time}
      to: {type: integer, format: uint64, minimum: 0, description: "The licenses afterwards, with any overdraft."}
      active: {type: integer, format: uint64, minimum: 1, description: The active users now.}
      trial: {type: boolean, description: True if a trial ends then.}

  SenderReport:
    description: The user counts that one copy of an application has last reported (rule I13).
    required: [active, reported]
    properties:
      sender: {type: string, maxLength: 64, description: The value of `Licet-Sender`. Omitted if the report had none.}
      active: Quantities
      reported: {type: string, format: date-time}

  Instance:
    description: One installation of an application, with its allocation of a contract's named users.
    required: [serial, contract, name, state, areas, key_revision, expiry, grace_days, ends, created]
    properties:
      serial: {type: integer, format: uint64, minimum: 1}
      contract: ContractName
      name: Name
      site: {like: PoolDefinition}
      note: {like: PoolDefinition}
      dormant_days:
        type: integer
        format: uint32
        minimum: 1
        maximum: 3650
        description: >-
          The number of days without a login after which users are blocked automatically. Omitted if the instance has no
          such rule (rule A9).
      state: InstanceState
      areas: {type: object, additionalProperties: InstanceArea,
        description: "All areas that have an allocation or a reported count, by area name."}
      senders: {type: array, items: SenderReport, maxItems: 16,
        description: "The reports that count, once one has named its sender. Omitted in responses to writes."}
      senders_disagree: {type: boolean, description: True if the senders have disagreed for 30 minutes or more.}
      key_revision: {type: integer, format: uint64, minimum: 1,
        description: The revision of the current license key (rule I4).}
      key: {type: string, description: The signed license key. Only returned when you create or change the instance.}
      expiry: {type: string, format: date-time, description: When the last of the instance's contracts expires (rule I8).}
      grace_days: {type: integer, format: uint32, minimum: 0, maximum: 3650,
        description: "The contract's grace period, in days."}
      ends: {type: string, format: date-time,
        description: "When the instance stops working, which is the end of the contract's grace period (rule C5)."}
      created: {type: string, format: date-time}
      activated: {type: string, format: date-time, description: When the instance was last activated.}
      activated_revision: {type: integer, format: uint64, minimum: 1, pointer: true,
        description: The revision of the license key that was used for the last activation.}
      revision: Revision
      warnings: {like: PoolChange}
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
      next: {type: integer, format: uint64, minimum: 1,
        description: "The value of `after` for the next page. Omitted on the last page."}

  LicenseKey:
    required: [serial, revision, key]
    properties:
      serial: {type: integer, format: uint64, minimum: 1}
      revision: {type: integer, format: uint64, minimum: 1}
      key: {type: string, description: The signed license key.}
      proof:
        type: string
        description: >-
          The signed documents that link the license key to the vendor's key, for `licet verify` and for programs.
          Omitted if the contract isn't bound to a cluster.
    example: {serial: 1, revision: 2, key: "licet-key-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl"}
