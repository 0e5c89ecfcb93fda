settings:
  offline_hours: 3 days
  login_domain: acme.example
