routes:
  - route: GET /v1/groups
    operationId: listGroups
    kinds: [read, MayReadGroups]
    summary: Lists the groups of the cluster or of one customer, by name and without their members.
    parameters: [AfterGroup, Limit, OfCustomer]
    responses:
      200: {description: A page of groups., schema: GroupList}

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
    kinds: [replace, MayKeepGroups]
    summary: Creates a group, or replaces its members (rule W2).
    description: Holders keep their seats. Tickets that could never be served any more are dropped.
    parameters: [GroupName, OfCustomer]
    body: {schema: GroupMembers}
    responses:
      200: {description: What has changed., schema: GroupChange}
    problems: [group_limit_reached, customer_limit_reached]
    client: PutGroup(name string, members apiv1.GroupMembers)

  - route: PATCH /v1/groups/{group}
    operationId: editGroup
    kinds: [replace, MayKeepGroups]
    summary: Removes members from a group, and then adds others.
    parameters: [GroupName, OfCustomer]
    body: {schema: GroupEdit}
    responses:
      200: {description: What has changed., schema: GroupChange}
    problems: [group_not_found, group_limit_reached, customer_limit_reached]
    client: EditGroup(name string, edit apiv1.GroupEdit)

  - route: DELETE /v1/groups/{group}
    operationId: deleteGroup
    kinds: [replace, MayKeepGroups]
    summary: Deletes a group that no pool names.
    parameters: [GroupName, OfCustomer]
    responses:
      200: {description: What has changed., schema: GroupChange}
    problems: [group_not_found, group_in_use]
    client: DeleteGroup(name string)

parameters:
  GroupName:
    name: group
    in: path
    required: true
    description: The group's name.
    schema: Name
    example: managers
  OfCustomer:
    name: customer
    in: query
    description: The customer that an operator means, as its contracts name it. A customer's own token needs none (rule M1).
    schema: Line
  AfterGroup:
    name: after
    in: query
    description: Lists the groups after this name; use `next` of the previous page.
    schema: Name

schemas:
  GroupEntries:
    description: People or machines.
    type: array
    maxItems: 10000
    items: Line
    x-go-type: "[]string"
    x-go-type-skip-optional-pointer: true

  GroupMembers:
    noun: true
    description: The people, machines and networks of a group, at most 10,000 together (rule W1).
    properties:
      users: {is: GroupEntries, label: People, hint: "Logins or addresses, one on each line."}
      machines: {is: GroupEntries, label: Machines, hint: "Such as ws-17, lab-* or *.lab.example."}
      networks: {is: Entries, label: Networks, hint: "Such as 192.0.2.0/24."}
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
      name: Name
      size: {type: integer, format: uint64, minimum: 0, description: The number of members.}
      pools: {type: array, items: Name, description: The pools that name the group.}
      members: GroupMembers
      revision: Revision
    example: {name: managers, size: 1, pools: [design], members: {users: [ann@acme.example]}}

  GroupList:
    required: [groups]
    properties:
      groups: {type: array, items: Group}
      next: {type: string, description: The `after` of the next page; absent on the last one.}
    example: {groups: [{name: managers, size: 1, pools: [design]}]}

  GroupChange:
    description: The result of changing a group. Each list has at most 1,000 entries; the totals count all.
    required: [name, size, added_total, removed_total, tickets, tickets_total]
    properties:
      name: Name
      size: {type: integer, format: uint64, minimum: 0, description: The number of members afterwards.}
      added: GroupMembers
      added_total: {type: integer, format: uint64, minimum: 0}
      removed: GroupMembers
      removed_total: {type: integer, format: uint64, minimum: 0}
      tickets: {type: array, description: The tickets that were dropped., items: {type: integer, format: uint64, minimum: 1}}
      tickets_total: {type: integer, format: uint64, minimum: 0}
    example: {name: managers, size: 2, added: {users: [cid]}, added_total: 1, removed_total: 0, tickets: [], tickets_total: 0}
