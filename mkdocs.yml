# `make site` copies the pages to docs_dir, and builds the website.
site_name: licet
docs_dir: .bin/site
site_dir: site
use_directory_urls: false
theme:
  name: material
  font: false # the site must work without the internet
  features: [navigation.tabs, navigation.top, search.highlight]
extra_css: [docs/site.css]
markdown_extensions:
  - pymdownx.highlight: {pygments_lang_class: true}
  - pymdownx.superfences
  - toc: {permalink: true, toc_depth: 3}
nav:
  - Start:
      - Home: README.md
      - docs/install.md
      - docs/quick-start.md
      - docs/concepts.md
      - docs/console.md
      - docs/glossary.md
      - docs/README.md
  - Use it today:
      - docs/server-logs.md
      - docs/flexnet-rlm.md
      - docs/jobs.md
      - docs/slurm.md
  - Administer:
      - docs/pools.md
      - docs/access-rules.md
      - docs/desktops.md
      - docs/projects.md
      - docs/reports.md
      - docs/named-users.md
      - docs/sign-in.md
      - docs/configuration-in-git.md
      - docs/migration.md
  - Sell and integrate:
      - docs/first-sale.md
      - docs/issue-licenses.md
      - docs/libraries.md
      - docs/shipping.md
      - docs/activation.md
      - docs/uses.md
      - docs/applications.md
      - docs/hosting.md
      - docs/stripe.md
      - docs/hosted-licenses.md
  - Operate:
      - docs/deploy.md
      - docs/containers.md
      - docs/high-availability.md
      - docs/isolated-site.md
      - docs/upgrade.md
      - docs/tls.md
      - docs/backup.md
      - docs/monitoring.md
      - docs/notifications.md
      - docs/security.md
      - docs/stolen-node.md
      - docs/privacy.md
  - Help:
      - docs/troubleshooting.md
      - CHANGELOG.md
      - SECURITY.md
  - Reference:
      - docs/reference/cli.md
      - docs/reference/run.md
      - docs/reference/http-api.md
      - docs/reference/http-schemas.md
      - docs/reference/events.md
      - docs/reference/libraries.md
      - docs/reference/customers.md
      - docs/reference/uses.md
      - docs/reference/lost-seats.md
      - docs/reference/pool-file.md
      - docs/reference/contract-file.md
      - docs/reference/configuration.md
      - docs/reference/settings.md
      - docs/reference/roles.md
      - docs/reference/checkouts.md
      - docs/reference/reports.md
      - docs/reference/user-lists.md
      - docs/reference/errors.md
      - docs/reference/metrics.md
      - docs/reference/limits.md
      - docs/reference/platforms.md
      - docs/reference/performance.md
  - Internals:
      - CONTRIBUTING.md
      - docs/internals/recipes.md
      - docs/internals/architecture.md
      - docs/internals/rules.md
      - docs/internals/formats.md
      - docs/internals/pipe-protocol.md
      - docs/internals/limits.md
      - docs/internals/decisions.md
      - docs/internals/testing.md
