kinds:
  # Speaks SCIM, about an area of an instance.
  scim:
    problems: [area_not_found, instance_not_found, instance_reports, instance_removed]
    mediaType: application/scim+json
    refusal: ScimRefused

routes:
  - route: GET /scim/v2/instances/{serial}/{area}/ServiceProviderConfig
    operationId: getScimConfig
    handler: scimHandler(scim.GetConfig)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns the SCIM 2.0 features that licet supports (RFC 7643, section 5).
    parameters: [Serial, ScimArea]
    responses:
      200: {description: The configuration., schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/ResourceTypes
    operationId: listScimTypes
    handler: scimHandler(scim.ListTypes)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Lists the resource types that you can provision (RFC 7643, section 6).
    parameters: [Serial, ScimArea]
    responses:
      200: {description: "The only resource type, `User`.", schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/ResourceTypes/{type}
    operationId: getScimType
    handler: scimHandler(scim.GetType)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns a resource type by name (RFC 7644, section 4).
    parameters:
      - Serial
      - ScimArea
      - name: type
        in: path
        required: true
        description: The name of the resource type. The only one is `User`.
        schema: {type: string, minLength: 1, maxLength: 200}
    responses:
      200: {description: "The `User` resource type.", schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/Schemas
    operationId: listScimSchemas
    handler: scimHandler(scim.ListSchemas)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Lists the schemas of the attributes that licet stores (RFC 7643, section 7).
    parameters: [Serial, ScimArea]
    responses:
      200: {description: "The user schema and licet's login extension.", schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/Schemas/{schema}
    operationId: getScimSchema
    handler: scimHandler(scim.GetSchema)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns a schema by its URN (RFC 7644, section 4).
    parameters:
      - Serial
      - ScimArea
      - name: schema
        in: path
        required: true
        description: "The URN of the schema: `urn:ietf:params:scim:schemas:core:2.0:User` or `urn:licet:scim:Login`."
        schema: {type: string, minLength: 1, maxLength: 200}
    responses:
      200: {description: The schema., schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/Groups
    operationId: listScimGroups
    handler: scimHandler(scim.ListGroups)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns an empty list, because licet doesn't provision groups over SCIM.
    description: This route exists because identity providers request groups even if they don't provision any.
    parameters: [Serial, ScimArea]
    responses:
      200: {description: An empty list., schema: ScimUserList}

  - route: GET /scim/v2/instances/{serial}/{area}/Users
    operationId: listScimUsers
    handler: scimHandler(scim.ListUsers)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Lists or searches the named users in an area (RFC 7644, section 3.4.2).
    parameters: [Serial, ScimArea, ScimFilter, ScimStartIndex, ScimCount, ScimAttributes, ScimExcluded]
    responses:
      200: {description: A page of users., schema: ScimUserList}

  - route: POST /scim/v2/instances/{serial}/{area}/Users
    operationId: createScimUser
    handler: scimHandler(scim.CreateUser)
    kinds: [write, scim, MayManageAccounts, scoped]
    summary: Creates a named user.
    description: >-
      If no license is free, the user waits for one. A user in another area is moved (rule A10). If a user
      has the same `externalId` under another name, that user is renamed instead. A blocked user with the same name but
      a different `externalId` is replaced (rules A1, A3).
    parameters: [Serial, ScimArea, ScimAttributes, ScimExcluded]
    body: {schema: ScimUserRequest}
    responses:
      200: {description: The user that a dry run would create., schema: ScimUser, headers: [RequestKey]}
      201: {description: The new user., schema: ScimUser, headers: [RequestKey, ScimLocation]}
    problems: [account_not_found, account_exists, contract_ended, contract_not_started, customer_limit_reached]

  - route: GET /scim/v2/instances/{serial}/{area}/Users/{user}
    operationId: getScimUser
    handler: scimHandler(scim.GetUser)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns a named user.
    parameters: [Serial, ScimArea, ScimID, ScimAttributes, ScimExcluded]
    responses:
      200: {description: The user., schema: ScimUser}
    problems: [account_not_found]

  - route: PUT /scim/v2/instances/{serial}/{area}/Users/{user}
    operationId: replaceScimUser
    handler: scimHandler(scim.ReplaceUser)
    kinds: [write, scim, MayManageAccounts, scoped]
    summary: Replaces the attributes of a named user, which can block, unblock or rename them.
    description: >-
      A different `userName` renames the user, whose id stays the same. If you activate a user while no license is free,
      the user waits for one, and the response has `active: true` (rules A10, A11).
    parameters: [Serial, ScimArea, ScimID, ScimAttributes, ScimExcluded]
    body: {schema: ScimUserRequest}
    responses:
      200: {description: The user., schema: ScimUser, headers: [RequestKey]}
    problems: [account_not_found, account_exists, contract_ended, contract_not_started]

  - route: PATCH /scim/v2/instances/{serial}/{area}/Users/{user}
    operationId: changeScimUser
    handler: scimHandler(scim.PatchUser)
    kinds: [write, scim, MayManageAccounts, scoped]
    summary: Changes individual attributes of a named user (RFC 7644, section 3.5.2).
    description: This works like `replaceScimUser`, but changes only the attributes that you name.
    parameters: [Serial, ScimArea, ScimID, ScimAttributes, ScimExcluded]
    body: {schema: ScimPatch}
    responses:
      200: {description: The user., schema: ScimUser, headers: [RequestKey]}
    problems: [account_not_found, account_exists, contract_ended, contract_not_started]

  - route: DELETE /scim/v2/instances/{serial}/{area}/Users/{user}
    operationId: deleteScimUser
    handler: scimHandler(scim.DeleteUser)
    kinds: [write, scim, MayManageAccounts, scoped]
    summary: Deletes a named user permanently (rule A4).
    description: Repeating the request returns 404.
    parameters: [Serial, ScimArea, ScimID]
    responses:
      204: {description: The user was deleted., headers: [RequestKey]}
    problems: [account_not_found]

refusals:
  - name: ScimRefused
    description: >-
      An error in SCIM format (RFC 7644, section 3.12). It embeds the problem object that other routes return.
    mediaType: application/scim+json
    schema: ScimError
    headers: [Index, Term, Licet-Age-Ms, Licet-Dry-Run, Licet-Repeated, RequestKey, ScimChallenge, ScimRetryAfter, ScimAllow]

parameters:
  ScimArea:
    name: area
    in: path
    required: true
    description: The area whose named users are provisioned.
    schema: Name
  ScimID:
    name: user
    in: path
    required: true
    description: The id that licet assigned to the user.
    schema: {type: string, minLength: 1, maxLength: 400}
  ScimFilter:
    name: filter
    in: query
    description: >-
      A SCIM filter, such as `userName eq "ann@acme.example"`. Attributes that licet doesn't store match nothing.
    schema: {type: string, maxLength: 2048}
  ScimStartIndex:
    name: startIndex
    in: query
    description: The position of the first user on the page, starting at 1. Lower values are treated as 1.
    schema: {type: integer}
  ScimCount:
    name: count
    in: query
    description: >-
      The maximum number of users on the page. The default is 100 and the maximum is 1000. Negative values are treated
      as 0.
    schema: {type: integer}
  ScimAttributes:
    name: attributes
    in: query
    description: A comma-separated list of the attributes to return. `schemas` and `id` are always returned.
    schema: {type: string, maxLength: 2048}
  ScimExcluded:
    name: excludedAttributes
    in: query
    description: A comma-separated list of the attributes to omit.
    schema: {type: string, maxLength: 2048}

headers:
  ScimLocation:
    name: Location
    description: The path of the new user.
    required: true
    schema: {type: string, pattern: "^/scim/v2/"}
  ScimChallenge:
    name: WWW-Authenticate
    description: The authentication challenge. Set with status 401 and 403 (RFC 6750).
    schema: {type: string}
  ScimRetryAfter:
    name: Retry-After
    description: How many seconds to wait before you retry. Set with status 429 and 503.
    schema: {type: integer, minimum: 1}
  ScimAllow:
    name: Allow
    description: The methods that the path supports. Set with status 405.
    schema: {type: string}

schemas:
  ScimUser:
    description: A named user in SCIM format. licet doesn't store any other attributes that an identity provider sends.
    required: [schemas, id]
    properties:
      schemas: {type: array, items: {type: string}}
      id: {type: string, x-go-name: ID,
        description: The id that licet assigned. It stays the same for as long as the user exists.}
      userName: {type: string, description: "The user's name in licet."}
      active:
        type: boolean
        description: >-
          True if the user is enabled in this area, even if they are dormant or wait for a license (rules A9, A10).
        pointer: true
      externalId: {type: string, description: The directory's own id for the user., x-go-name: ExternalID}
      name: ScimName
      displayName: {type: string}
      emails: {type: array, maxItems: 16, items: ScimEmail}
      meta: ScimMeta
      urn:licet:scim:Login: {allOf: [Login], x-go-name: Login, pointer: true}
    example:
      schemas: ["urn:ietf:params:scim:schemas:core:2.0:User"]
      id: mf0t4-YW5u
      userName: ann
      active: true
      name: {familyName: Acker, givenName: Ann}
      emails: [{value: ann@acme.example, type: work, primary: true}]
      meta: {resourceType: User, created: "2026-09-01T08:01:00Z", lastModified: "2026-09-01T08:01:00Z", location: /scim/v2/instances/1/primary/Users/mf0t4-YW5u}

  ScimName:
    properties:
      formatted: {type: string}
      familyName: {type: string}
      givenName: {type: string}
      middleName: {type: string}
      honorificPrefix: {type: string}
      honorificSuffix: {type: string}

  ScimEmail:
    required: [value]
    properties:
      value: {type: string}
      type: {type: string, description: "The type of the address, such as `work`."}
      primary: {type: boolean}
      display: {type: string}

  ScimMeta:
    required: [resourceType, created, lastModified, location]
    properties:
      resourceType: {type: string, enum: [User], x-go-type: string}
      created: {type: string, format: date-time}
      lastModified: {type: string, format: date-time, description: When the user was last changed.}
      location: {type: string, description: The user's path.}

  ScimUserList:
    required: [schemas, totalResults, startIndex, itemsPerPage, Resources]
    properties:
      schemas: {type: array, items: {type: string}}
      totalResults: {type: integer, minimum: 0, description: The total number of matching users.}
      startIndex: {type: integer, minimum: 1}
      itemsPerPage: {type: integer, minimum: 0, description: The number of users on this page.}
      Resources: {type: array, items: ScimUser}

  ScimUserRequest:
    description: >-
      A user (RFC 7643, section 4.1). licet acts on `userName` and `active`, stores `name`, `emails`, `displayName` and
      `externalId`, and ignores all other attributes. If `active` is omitted, a new user is active and an existing user
      keeps their state. Attribute names are case-insensitive.
    x-go-type: "map[string]any"
    type: object
    additionalProperties: {nullable: true}
    required: [userName]
    properties:
      userName: {type: string, minLength: 1, maxLength: 254}
      active:
        nullable: true
        description: >-
          Whether the user is active, as a boolean or as the string `true` or `false`. `null` is the same as omitting
          it.
        pointer: true
    example: {schemas: ["urn:ietf:params:scim:schemas:core:2.0:User"], userName: ann@acme.example, active: true}

  ScimPatch:
    description: A list of operations on a user (RFC 7644, section 3.5.2). Either all of them are applied or none is.
    x-go-type: "map[string]any"
    type: object
    additionalProperties: {nullable: true}
    required: [Operations]
    properties:
      Operations:
        type: array
        minItems: 1
        maxItems: 100
        items:
          type: object
          required: [op]
          properties:
            op: {type: string, maxLength: 16, description: "`add`, `replace` or `remove`, in any case."}
            path: {type: string, maxLength: 2048, pointer: true}
            value: {nullable: true, description: "The new value, or an object of attributes if there is no path.", pointer: true}
    example: {schemas: ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], Operations: [{op: replace, path: active, value: false}]}

  ScimDocument:
    description: A SCIM discovery document (RFC 7643, sections 5 to 7).
    type: object
    additionalProperties: {}

  ScimError:
    required: [schemas, status, detail, "urn:licet:problem"]
    properties:
      schemas: {type: array, items: {type: string}}
      status: {type: string, pattern: "^[45][0-9][0-9]$"}
      scimType: {type: string, enum: [invalidFilter, invalidPath, invalidSyntax, invalidValue, mutability, noTarget, uniqueness], x-go-type: string}
      detail: {type: string, description: "What happened, and what to do next."}
      "urn:licet:problem": {$ref: "#/components/schemas/Problem", x-go-name: Problem}
