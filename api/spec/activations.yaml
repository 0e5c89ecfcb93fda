routes:
  - route: POST /v1/activations
    operationId: activate
    kinds: [write, MayActivate]
    summary: Activates an instance with its license key (rules I4, I5, I6).
    description: >-
      An instance that keeps its own accounts reports its active counts in `active`. Areas that you leave out keep their last count. The answer says
      how many accounts must go in each area. Counts above the allocation are recorded; `area_over_allocation` comes only from a cluster that was
      upgraded less than a day ago. You can use the license key itself as your bearer token.
    body: {schema: Activation}
    responses:
      200: {description: The instance., schema: Instance}
    problems: [instance_not_found, area_over_allocation, contract_ended, contract_not_started, instance_keeps_accounts, key_stale, instance_removed,
      key_invalid]

  - route: POST /v1/instances/{serial}/additions
    operationId: addReported
    kinds: [write, MayActivate, scoped]
    summary: Asks whether an instance that keeps its own accounts may add one (rule I6).
    description: A yes counts the account at once. Create it within a minute, then report your counts. Until then, a lower report does not free the seat.
    parameters: [Serial]
    body: {schema: Addition}
    responses:
      200: {description: "Yes. The instance, with the account counted.", schema: Instance}
    problems: [area_not_found, instance_not_found, contract_ended, contract_not_started, report_missing, seat_limit_reached, instance_removed]
    client: |
      // AddReported counts one more account for a reporting instance, if a seat is free (rule I6).
      // Applications should use a Headcount instead.
      AddReported(serial uint64, area string)

  - route: DELETE /v1/instances/{serial}/report
    operationId: forgetReport
    kinds: [write, MayActivate, scoped]
    summary: Undoes the reports of an instance (rule I5).
    description: The instance stays activated, and can have its accounts in the cluster.
    parameters: [Serial]
    responses:
      200: {description: The instance., schema: Instance}
    problems: [instance_not_found, report_missing, instance_removed]
    client: |
      // ForgetReport undoes the reports of an instance, so that the cluster can manage its accounts (rule
      // I5).
      ForgetReport(serial uint64)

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
