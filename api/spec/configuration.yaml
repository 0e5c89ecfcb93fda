routes:
  - route: GET /v1/configuration
    operationId: getConfiguration
    kinds: [read, MayList]
    summary: Returns what administrators have set, without any secret (rule G1).
    description: >-
      A site operator gets only the pools and instances of their site. The response leaves out monitored pools, expired
      tokens and whatever belongs to hosted customers.
    responses:
      200: {description: The configuration., schema: Configuration, headers: [ETag]}
    client: Configuration()

  - route: POST /v1/configuration
    operationId: configure
    kinds: [replace, large, MayList]
    summary: Creates, changes and deletes objects of the configuration, all or none (rule G1).
    description: >-
      You need the permissions of the single requests, except that an auditor may make a dry run. An object that already
      matches its definition stays untouched. If an object is rejected, the facts `object` and `position` say which,
      and the error can also be any other that its single request can get. Groups count in the order of their names.
    body: {schema: ConfigurationChange}
    responses:
      200: {description: What has changed., schema: ConfigurationResult}
    problems: [contract_ambiguous, contract_not_found, contract_exhausted, contract_ended, contract_in_use,
      product_not_granted, terms_exceeded, share_exceeded, pool_not_found, pool_name_taken, pool_in_use,
      group_in_use, not_prunable,
      vendor_not_found, vendor_differs, customer_differs, contract_not_started, borrow_not_returnable, seat_name_in_use,
      last_operator_token, unsupported, sequence_outdated, history_at_risk]
    client: |
      // Configure applies all of a change, or none of it (rule G1). Only its answer has the new secrets.
      Configure(change apiv1.ConfigurationChange)

schemas:
  Configuration:
    description: >-
      Definitions of whole objects. A field that a definition omits has its default, except that an omitted setting
      keeps its value unless the request prunes (rule G6).
    properties:
      settings: SettingsChange
      prices: {type: array, maxItems: 10000, items: PriceConfiguration}
      groups: {type: object, maxProperties: 5000, additionalProperties: GroupConfiguration}
      quotas: {type: array, maxItems: 10000, items: QuotaConfiguration}
      pools: {type: array, maxItems: 10000, items: PoolConfiguration}
      instances: {type: array, maxItems: 10000, items: InstanceConfiguration}
      tokens: {type: array, maxItems: 10000, items: TokenConfiguration}
      webhooks: {type: array, maxItems: 10000, items: WebhookConfiguration}
      reused_names:
        type: object
        maxProperties: 10000
        additionalProperties: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
        description: >-
          The names of renamed or erased people that now mean newcomers, each with the audit entry at which it became
          free (rule R10).
    example: {groups: {managers: {users: [ann]}}, prices: [{product: cad, vendor: first, cents: 420000}]}

  PriceConfiguration:
    noun: true
    required: [product, vendor, cents]
    properties:
      product: Name
      vendor: Name
      cents: {like: Price}

  GroupConfiguration:
    noun: true
    properties:
      synced: {type: boolean, description: "True if a directory sync maintains the members, which are then not listed."}
      users: GroupEntries
      machines: GroupEntries
      networks: Entries
      remove:
        is: GroupMembers
        description: With this field, the group keeps its other members, and the lists have only those to add.

  QuotaConfiguration:
    noun: true
    required: [contract, site]
    properties:
      contract: ContractName
      site: Name
      areas: {type: object, maxProperties: 64, additionalProperties: Count, description: The named users of each area.}
      products: {type: object, maxProperties: 64, additionalProperties: Count, description: The seats of each product.}

  PoolConfiguration:
    required: [definition]
    properties:
      definition: PoolRequest
      inactive: {type: boolean, description: True if the pool is deactivated (rule P6).}
      active: {type: boolean, description: Activates the pool even if somebody has deactivated it by hand (rule G6).}

  InstanceConfiguration:
    noun: true
    required: [name, contract]
    properties:
      name: Name
      contract: ContractName
      allocation: {type: object, maxProperties: 64, additionalProperties: Count,
        description: The named users of each area.}
      follow: {type: array, maxItems: 64, items: Name,
        description: The areas in which the instance gets all the licenses that other instances leave.}
      site: {like: PoolDefinition}
      note: {like: PoolDefinition}
      dormant_days: {like: Instance}

  TokenConfiguration:
    noun: true
    required: [name, role]
    properties:
      name: Name
      role: Name
      only: {like: TokenCreation, kind: Name}
      person: {like: TokenCreation, kind: Line}
      site: {like: TokenCreation}
      vendor: {like: TokenCreation}
      instance: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For the `instance` role, the name of the instance."}
      contract: {type: string, minLength: 1, maxLength: 64, kind: Contract, description: The contract of that instance.}
      read_only: {like: TokenCreation}
      pools: {like: TokenCreation, kind: Note}
      user: {like: TokenCreation, kind: Line}
      groups: {like: TokenCreation, kind: Group}
      sells_to: {like: TokenCreation, kind: Line}
      names: {like: TokenCreation}
      max_leases: {like: TokenCreation, pointer: true}
      max_tickets: {like: TokenCreation, pointer: true}
      max_head_start: {like: TokenCreation}
      reports_faults: {like: TokenCreation}
      expires: {like: TokenCreation}
      id: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "The token to change. Without an id, the cluster chooses among the unlisted tokens (rule G3)."}
      recreate: {type: boolean, description: Creates the token even if one of its name was revoked (rule G3).}

  WebhookConfiguration:
    noun: true
    required: [name]
    properties:
      name: Name
      kinds: {like: WebhookDefinition, kind: Note}
      url: {like: WebhookDefinition, description: "The URL, which a response never has. An existing webhook needs none."}

  ObjectName:
    description: An object of the configuration.
    required: [kind]
    properties:
      kind: {type: string, minLength: 1, maxLength: 8, pattern: "^[a-z]+$",
        description: "`settings`, `price`, `group`, `quota`, `pool`, `instance`, `token` or `webhook`."}
      name: {type: string, minLength: 1, maxLength: 254,
        description: "Its name. A quota is named by its site, and a price by its product."}
      contract: {type: string, minLength: 1, maxLength: 129, description: The contract of a quota or an instance.}
      vendor: {type: string, minLength: 1, maxLength: 64, description: The vendor of a price.}
      id: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: The id of an existing token.}

  ConfigurationChange:
    required: [define]
    properties:
      define: Configuration
      unlisted: {type: array, maxItems: 10000, items: ObjectName,
        description: The objects that only the cluster has. Any that `define` has too are ignored.}
      prune: {type: boolean,
        description: "Deletes the unlisted objects and resets what is `kept`, instead of only reporting them (rules G2, G6)."}
      inactive: {type: boolean,
        description: "Activates only the pools that have `active`, so that new pools are inactive (rule G6)."}
      delete_history: {type: boolean, description: Confirms settings that delete history at once (rule R3).}
      sequence: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "A rising number. The request is rejected if its source has applied a higher one (rule G5)."}
      source: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "What `sequence` counts for, such as a repository. The default is `default`."}
      path: {type: string, minLength: 1, maxLength: 254,
        description: "The source's file or directory that the request comes from, such as `sites/lyon`, or `.` for all
          of it. Only the numbers of paths that overlap are compared."}
      reset_source: {type: string, minLength: 1, maxLength: 254,
        description: "A source whose number is forgotten first. Write that of a site's operators as SITE/NAME."}
    example: {define: {groups: {managers: {users: [ann]}}}}

  ObjectChange:
    required: [object, position, action]
    properties:
      object: ObjectName
      position: {type: integer, format: uint32, minimum: 1, description: "Its place in its list of the request, from 1."}
      action:
        type: string
        description: >-
          `create`, `update` or `delete`. Nothing changes for `keep`, which is an unlisted object without `prune` or
          one that differs only in `kept`, nor for a token that is not created because it has been `revoked` or has
          `expired`.
      fields: {type: array, items: AuditChange, description: "The changed fields, as the audit trail has them."}
      kept: {type: array, items: AuditChange,
        description: "The fields that the definition doesn't mention, and that only `prune` would change (rule G6)."}
      fields_omitted: {type: integer, format: uint64, minimum: 1,
        description: How many further members a group has gained or lost.}
      secret: {type: string, description: "A new token, or an instance's new license key. A dry run has none."}
      pool: PoolChange
      last_used: {type: string, format: date-time,
        description: "For an unlisted pool, the start of the last hour in which it had a seat in use, if any is on record."}
      hand_changes: {type: array, items: HandChange,
        description: "The first and the latest few changes since the object was last set from files (rule G4)."}
      warnings: {like: PoolChange}

  HandChange:
    required: [time]
    properties:
      time: {type: string, format: date-time}
      by: {type: string, description: "The person or the token, if you may read the audit trail."}

  FormerName:
    description: A name in a definition whose owner was renamed or erased. The cluster has replaced it (rule R10).
    required: [object, position, name, warning]
    properties:
      object: ObjectName
      position: {like: ObjectChange}
      name: {type: string, description: "The name in lower case, or a note that contains an erased name."}
      new_name: {type: string, description: The person's present name. Omitted if they were erased.}
      warning: {type: string, description: The entry of `warnings` that is about this name.}

  ConfigurationResult:
    required: [changes]
    properties:
      changes: {type: array, items: ObjectChange, description: "The objects that differed, in the order of the changes."}
      former_names: {type: array, items: FormerName}
      recorded: {type: integer, format: uint64, minimum: 1,
        description: "How many objects are newly recorded as set from files, plus 1 for each change of a source's number."}
      warnings: {like: PoolChange}
    example: {changes: [{object: {kind: pool, name: design}, position: 1, action: update, fields: [{field: size, before: "5", after: "8"}]}]}
