routes:
  - route: POST /v1/activations
    operationId: activate
    kinds: [write, MayActivate]
    summary: Activates an instance with its license key.
    description: >-
      An instance that manages its own users reports the number of active users per area in `active`. Areas that you
      omit keep their last count. The response says how many users must be removed or blocked in each area (rules I4,
      I5, I6). Counts above the allocation are accepted and recorded. You can use the license key itself as the bearer
      token.
    parameters: [Sender]
    body: {schema: Activation}
    responses:
      200: {description: The instance., schema: Instance}
    problems: [instance_not_found, contract_ended, contract_not_started, instance_keeps_accounts, key_stale, instance_removed,
      key_invalid]

  - route: POST /v1/instances/{serial}/additions
    operationId: addReported
    kinds: [write, MayActivate, scoped]
    summary: Requests a license for one more user, for an instance that manages its own users.
    description: >-
      If the request succeeds, licet counts the user at once. Create the user within a minute, and then report your
      counts. During that minute, reporting a lower count doesn't free the license (rule I6).
    parameters: [Serial]
    body: {schema: Addition}
    responses:
      200: {description: "The user may be added. The instance's counts include the new user.", schema: Instance}
    problems: [area_not_found, instance_not_found, contract_ended, contract_not_started, report_missing, seat_limit_reached, instance_removed]
    client: |
      // AddReported counts one more user for an instance that manages its own, if a license is free (rule I6).
      // Applications should use a Headcount instead.
      AddReported(serial uint64, area string)

  - route: DELETE /v1/instances/{serial}/report
    operationId: forgetReport
    kinds: [write, MayActivate, scoped]
    summary: Clears the user counts that an instance has reported (rule I5).
    description: The instance stays activated, and can then store its named users in licet instead.
    parameters: [Serial]
    responses:
      200: {description: The instance., schema: Instance}
    problems: [instance_not_found, report_missing, instance_removed]
    client: |
      // ForgetReport clears the user counts that an instance has reported, so that licet can store its
      // named users instead (rule I5).
      ForgetReport(serial uint64)

parameters:
  Sender:
    name: Licet-Sender
    in: header
    description: >-
      Names the copy of the application that reports `active`, for example by its host name. The highest count among the
      senders applies. Report again whenever the permit has `activate`, because a report that another sender has
      contradicted is dropped after 10 minutes (rule I13).
    schema: Name

schemas:
  Addition:
    required: [area]
    properties:
      area: Name
    example: {area: primary}

  Activation:
    required: [key]
    properties:
      key: {type: string, minLength: 1, maxLength: 262144, description: The instance's license key.}
      active: Quantities
    example: {key: "licet-key-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl", active: {primary: 12}}
