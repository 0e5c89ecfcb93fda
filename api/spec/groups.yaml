routes:
  - route: GET /v1/groups
    operationId: listGroups
    kinds: [read, MayReadGroups]
    summary: Lists the groups of the cluster or of one customer, sorted by name and without their members.
    parameters: [AfterGroup, Limit, OfCustomer]
    responses:
      200: {description: A page of groups., schema: GroupList}
    client: |
      // Groups lists one page of the groups that are stored in the cluster, without their members.
      Groups(page GroupPage)?after=page.After&limit=page.Limit

  - route: GET /v1/groups/{group}
    operationId: getGroup
    kinds: [read, MayReadGroups]
    summary: Returns a group with its members.
    parameters: [GroupName, OfCustomer]
    responses:
      200: {description: The group., schema: Group, headers: [ETag]}
    problems: [group_not_found]
    client: Group(name string)

  - route: PUT /v1/groups/{group}
    operationId: putGroup
    kinds: [replace, large, MayManageGroups]
    summary: Creates a group, or replaces its members (rule W2).
    description: Existing leases continue. Queued tickets that can no longer be served are dropped.
    parameters:
      - GroupName
      - OfCustomer
      - name: Licet-Synced
        in: header
        description: >-
          Set to `true` if the members come from a directory. They are then not part of the configuration (rule G1).
        schema: {type: boolean, default: false}
    body: {schema: GroupMembers}
    responses:
      200: {description: The changes to the group., schema: GroupChange}
    problems: [group_limit_reached, customer_limit_reached]
    client: PutGroup(name string, members apiv1.GroupMembers)

  - route: PATCH /v1/groups/{group}
    operationId: editGroup
    kinds: [replace, large, MayManageGroups]
    summary: Removes members from a group, and then adds others.
    parameters: [GroupName, OfCustomer]
    body: {schema: GroupEdit}
    responses:
      200: {description: The changes to the group., schema: GroupChange}
    problems: [group_not_found, group_limit_reached, customer_limit_reached]
    client: EditGroup(name string, edit apiv1.GroupEdit)

  - route: DELETE /v1/groups/{group}
    operationId: deleteGroup
    kinds: [replace, MayManageGroups]
    summary: Deletes a group that no pool refers to.
    parameters: [GroupName, OfCustomer]
    responses:
      200: {description: The changes to the group., schema: GroupChange}
    problems: [group_not_found, group_in_use]
    client: DeleteGroup(name string)

parameters:
  GroupName:
    name: group
    in: path
    required: true
    description: The group's name.
    schema: NameOfGroup
    example: managers
  CustomerFilter:
    name: customer
    in: query
    description: Lists only what belongs to the hosted customer with this name or id.
    schema: Line
  Attention:
    name: attention
    in: query
    description: >-
      Leaves out what belongs to hosted customers about whom `licet doctor` has no finding, and whose queues are empty.
      To find renewals, suspensions and requests for seats, list the customers with `only`. It has no effect for a
      caller who may not read all customers.
    schema: {type: boolean, default: false}
  OfCustomer:
    name: customer
    in: query
    description: >-
      The hosted customer that the request is about, spelled as in its contracts. Operators use this parameter. A
      customer's own token doesn't need it (rule M1).
    schema: Line
  AfterGroup:
    name: after
    in: query
    description: Starts the page after the group with this name. Use `next` from the previous page.
    schema: NameOfGroup

schemas:
  NameOfGroup:
    description: >-
      The name of a group, up to 64 bytes. It may have spaces and accents, but no comma, semicolon or equals sign, and
      must not start with a slash. Names that differ only in case mean the same group (rule W2).
    type: string
    minLength: 1
    maxLength: 64
    pattern: "^[^,;=/ ][^,;=]*$"
    x-go-type: string

  GroupEntries:
    description: A list of users or machines.
    type: array
    maxItems: 100000
    items: Line
    x-go-type: "[]string"
    x-go-type-skip-optional-pointer: true

  GroupMembers:
    noun: true
    description: The users, machines and networks in a group, up to 100,000 in total (rule W1).
    properties:
      users: {is: GroupEntries, label: Users, hint: "Login names or e-mail addresses, one per line."}
      machines: {is: GroupEntries, label: Machines, hint: "For example ws-17, lab-* or *.lab.example."}
      networks: {is: Entries, label: Networks, hint: For example 192.0.2.0/24.}
    example: {users: [ann@acme.example, bob]}

  GroupEdit:
    noun: true
    properties:
      add: GroupMembers
      remove: GroupMembers
    example: {add: {users: [cid]}}

  Group:
    required: [name, size, pools]
    properties:
      name: NameOfGroup
      size: {type: integer, format: uint64, minimum: 0, description: The number of members.}
      pools: {type: array, items: Name, description: The pools that refer to the group.}
      members: GroupMembers
      revision: Revision
    example: {name: managers, size: 1, pools: [design], members: {users: [ann@acme.example]}}

  GroupList:
    required: [groups]
    properties:
      groups: {type: array, items: Group}
      next: {type: string, description: "The value of `after` for the next page. Omitted on the last page."}
    example: {groups: [{name: managers, size: 1, pools: [design]}]}

  GroupChange:
    description: >-
      The result of changing a group. Each list has at most 1,000 entries, and its `_total` field has the full count.
    required: [name, size, added_total, removed_total, tickets, tickets_total]
    properties:
      name: NameOfGroup
      size: {type: integer, format: uint64, minimum: 0, description: The number of members after the change.}
      added: GroupMembers
      added_total: {type: integer, format: uint64, minimum: 0}
      removed: GroupMembers
      removed_total: {type: integer, format: uint64, minimum: 0}
      tickets: {type: array, items: {type: integer, format: uint64, minimum: 1},
        description: The tickets that were dropped from the queue.}
      tickets_total: {type: integer, format: uint64, minimum: 0}
      former_names: {type: array, items: {type: string},
        description: "Describes the added users who have the name of a renamed or erased person (rule R10)."}
      warnings: {like: PoolChange}
    example: {name: managers, size: 2, added: {users: [cid]}, added_total: 1, removed_total: 0, tickets: [], tickets_total: 0}
