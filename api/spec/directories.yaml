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
    summary: Says which parts of SCIM 2.0 licet supports (RFC 7643, section 5).
    parameters: [Serial, ScimArea]
    responses:
      200: {description: The configuration., schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/ResourceTypes
    operationId: listScimTypes
    handler: scimHandler(scim.ListTypes)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Lists the types that you can provision (RFC 7643, section 6).
    parameters: [Serial, ScimArea]
    responses:
      200: {description: "The only type, User.", schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/ResourceTypes/{type}
    operationId: getScimType
    handler: scimHandler(scim.GetType)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns a type by its name (RFC 7644, section 4).
    parameters:
      - Serial
      - ScimArea
      - {name: type, in: path, required: true, description: "`User`, the only one.", schema: {type: string, minLength: 1, maxLength: 200}}
    responses:
      200: {description: The type User., schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/Schemas
    operationId: listScimSchemas
    handler: scimHandler(scim.ListSchemas)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Lists the attributes that licet keeps (RFC 7643, section 7).
    parameters: [Serial, ScimArea]
    responses:
      200: {description: The schema of users., schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/Schemas/{schema}
    operationId: getScimSchema
    handler: scimHandler(scim.GetSchema)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns a schema by its URN (RFC 7644, section 4).
    parameters:
      - Serial
      - ScimArea
      - {name: schema, in: path, required: true, description: "`urn:ietf:params:scim:schemas:core:2.0:User`, the only one.", schema: {type: string, minLength: 1, maxLength: 200}}
    responses:
      200: {description: The schema of users., schema: ScimDocument}

  - route: GET /scim/v2/instances/{serial}/{area}/Groups
    operationId: listScimGroups
    handler: scimHandler(scim.ListGroups)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns an empty list, as there are no groups.
    description: Providers ask for groups even if they provision none.
    parameters: [Serial, ScimArea]
    responses:
      200: {description: An empty list., schema: ScimUserList}

  - route: GET /scim/v2/instances/{serial}/{area}/Users
    operationId: listScimUsers
    handler: scimHandler(scim.ListUsers)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Finds the accounts of an area (RFC 7644, section 3.4.2).
    parameters: [Serial, ScimArea, ScimFilter, ScimStartIndex, ScimCount, ScimAttributes, ScimExcluded]
    responses:
      200: {description: A page of users., schema: ScimUserList}

  - route: POST /scim/v2/instances/{serial}/{area}/Users
    operationId: createScimUser
    handler: scimHandler(scim.CreateUser)
    kinds: [write, scim, MayKeepAccounts, scoped]
    summary: Creates an account (rules A1, A3).
    description: >-
      If no seat is free, the account is created blocked, and the answer has `active: false`. If an account of the area has the `externalId` under
      another name, it is renamed instead. A blocked account that has the name and another `externalId` is replaced.
    parameters: [Serial, ScimArea, ScimAttributes, ScimExcluded]
    body: {schema: ScimUserRequest}
    responses:
      200: {description: What a dry run would create., schema: ScimUser, headers: [RequestKey]}
      201: {description: The user., schema: ScimUser, headers: [RequestKey, ScimLocation]}
    problems: [account_not_found, account_exists, contract_ended, contract_not_started, customer_limit_reached]

  - route: GET /scim/v2/instances/{serial}/{area}/Users/{user}
    operationId: getScimUser
    handler: scimHandler(scim.GetUser)
    kinds: [read, scim, MayReadInstance, scoped]
    summary: Returns an account.
    parameters: [Serial, ScimArea, ScimID, ScimAttributes, ScimExcluded]
    responses:
      200: {description: The user., schema: ScimUser}
    problems: [account_not_found]

  - route: PUT /scim/v2/instances/{serial}/{area}/Users/{user}
    operationId: replaceScimUser
    handler: scimHandler(scim.ReplaceUser)
    kinds: [write, scim, MayKeepAccounts, scoped]
    summary: Blocks or unblocks an account (rules A3, A4).
    description: >-
      Another userName renames the account, but its id stays. If no seat is free, the account waits for one, and the answer has `active: false`.
    parameters: [Serial, ScimArea, ScimID, ScimAttributes, ScimExcluded]
    body: {schema: ScimUserRequest}
    responses:
      200: {description: The user., schema: ScimUser, headers: [RequestKey]}
    problems: [account_not_found, account_exists, contract_ended, contract_not_started]

  - route: PATCH /scim/v2/instances/{serial}/{area}/Users/{user}
    operationId: changeScimUser
    handler: scimHandler(scim.PatchUser)
    kinds: [write, scim, MayKeepAccounts, scoped]
    summary: Blocks or unblocks an account by operations (RFC 7644, section 3.5.2).
    description: It works like PUT, for the attributes that you name.
    parameters: [Serial, ScimArea, ScimID, ScimAttributes, ScimExcluded]
    body: {schema: ScimPatch}
    responses:
      200: {description: The user., schema: ScimUser, headers: [RequestKey]}
    problems: [account_not_found, account_exists, contract_ended, contract_not_started]

  - route: DELETE /scim/v2/instances/{serial}/{area}/Users/{user}
    operationId: deleteScimUser
    handler: scimHandler(scim.DeleteUser)
    kinds: [write, scim, MayKeepAccounts, scoped]
    summary: Removes an account for good (rule A4).
    description: A repeat gets 404.
    parameters: [Serial, ScimArea, ScimID]
    responses:
      204: {description: It is gone., headers: [RequestKey]}
    problems: [account_not_found]

refusals:
  - name: ScimRefused
    description: An error in SCIM's format (RFC 7644, section 3.12). It contains the problem that other paths answer.
    mediaType: application/scim+json
    schema: ScimError
    headers: [Index, Term, Licet-Age-Ms, Licet-Dry-Run, Licet-Repeated, RequestKey, ScimChallenge, ScimRetryAfter, ScimAllow]

parameters:
  ScimArea:
    name: area
    in: path
    required: true
    description: The area whose accounts are provisioned.
    schema: Name
  ScimID:
    name: user
    in: path
    required: true
    description: The id that the server gave to the user.
    schema: {type: string, minLength: 1, maxLength: 400}
  ScimFilter:
    name: filter
    in: query
    description: 'Selects users, such as `userName eq "ann@acme.example"`. Attributes that licet does not keep match nothing.'
    schema: {type: string, maxLength: 2048}
  ScimStartIndex:
    name: startIndex
    in: query
    description: The position of the page's first user, from 1; less counts as 1.
    schema: {type: integer}
  ScimCount:
    name: count
    in: query
    description: The length of a page, by default 100, at most 1000; less than 0 counts as 0.
    schema: {type: integer}
  ScimAttributes:
    name: attributes
    in: query
    description: The only attributes to return besides schemas and id, separated by commas.
    schema: {type: string, maxLength: 2048}
  ScimExcluded:
    name: excludedAttributes
    in: query
    description: Attributes not to return, separated by commas.
    schema: {type: string, maxLength: 2048}

headers:
  ScimLocation:
    name: Location
    description: The path of the user.
    required: true
    schema: {type: string, pattern: "^/scim/v2/"}
  ScimChallenge:
    name: WWW-Authenticate
    description: Present with 401 and 403 (RFC 6750).
    schema: {type: string}
  ScimRetryAfter:
    name: Retry-After
    description: When to try again, in seconds; present with 429 and 503.
    schema: {type: integer, minimum: 1}
  ScimAllow:
    name: Allow
    description: The methods that the path has; present with 405.
    schema: {type: string}

schemas:
  ScimUser:
    description: An account in SCIM's format. licet does not keep other attributes that a provider sends.
    required: [schemas, id]
    properties:
      schemas: {type: array, items: {type: string}}
      id: {type: string, description: It stays the same as long as the account exists., x-go-name: ID}
      userName: {type: string, description: The account's name.}
      active: {type: boolean, description: "The account is not blocked, or only until its next login (rule A9).", pointer: true}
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
      type: {type: string, description: For example `work`.}
      primary: {type: boolean}
      display: {type: string}

  ScimMeta:
    required: [resourceType, created, lastModified, location]
    properties:
      resourceType: {type: string, enum: [User], x-go-type: string}
      created: {type: string, format: date-time}
      lastModified: {type: string, format: date-time, description: "When it was last changed."}
      location: {type: string, description: The user's path.}

  ScimUserList:
    required: [schemas, totalResults, startIndex, itemsPerPage, Resources]
    properties:
      schemas: {type: array, items: {type: string}}
      totalResults: {type: integer, minimum: 0, description: How many match.}
      startIndex: {type: integer, minimum: 1}
      itemsPerPage: {type: integer, minimum: 0, description: How many this page has.}
      Resources: {type: array, items: ScimUser}

  ScimUserRequest:
    description: >-
      A user (RFC 7643, section 4.1). licet uses `userName` and `active`, keeps `name`, `emails`, `displayName` and `externalId`, and ignores other
      attributes. Without `active`, a new user is active and an existing one stays as it is. Attribute names can be in upper or lower case.
    x-go-type: "map[string]any"
    type: object
    additionalProperties: {nullable: true}
    required: [userName]
    properties:
      userName: {type: string, minLength: 1, maxLength: 254}
      active: {nullable: true, description: "true or false, also as a string; null counts as absent.", pointer: true}
    example: {schemas: ["urn:ietf:params:scim:schemas:core:2.0:User"], userName: ann@acme.example, active: true}

  ScimPatch:
    description: Operations on a user (RFC 7644, section 3.5.2), all of them or none.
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
            op: {type: string, maxLength: 16, description: "add, replace or remove, in upper or lower case."}
            path: {type: string, maxLength: 2048, pointer: true}
            value: {nullable: true, description: "The attribute's new value; without a path, an object of attributes.", pointer: true}
    example: {schemas: ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], Operations: [{op: replace, path: active, value: false}]}

  ScimDocument:
    description: A document from RFC 7643, sections 5 to 7.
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
