# The source of docs/reference/settings.md. Each variable has [description, default]; links are relative to
# docs/reference/. `npm run docs` fails unless this file lists exactly the QUORATE_ variables in the code.
introduction: |-
  All settings are environment variables.

  Temporal's own variables also apply, including `TEMPORAL_ADDRESS`, `TEMPORAL_NAMESPACE`, `TEMPORAL_API_KEY` and `TEMPORAL_PROFILE`. Without connection settings, commands connect to a running `quorate up`.

  For proxies, set `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. For a private CA, set `NODE_EXTRA_CA_CERTS` or, for Temporal, `TEMPORAL_TLS_SERVER_CA_CERT_PATH`. The [deployment guide](../how-to/deploy.md) explains which connections use them.

internal:
  - QUORATE_LAB # identifies a lab's processes
  - QUORATE_PACKAGE # read only by the CI job that `quorate init` writes
  - QUORATE_SLACK_API # points the bot at the tests' mock of Slack
  - QUORATE_SSH_PASSPHRASE # set by Quorate for its SSH_ASKPASS helper

groups:
  Worker:
    QUORATE_INVENTORY:
      - The [inventory](../how-to/manage-inventory.md) file or directory. Commands also use it, unless you pass `--inventory`.
      - '`inventory.yaml`'
    QUORATE_RUNBOOKS:
      - Directories of custom runbooks, separated by `:`.
      - none
    QUORATE_ACTIONS:
      - Directories of [custom actions and kinds](../how-to/extend.md), separated by `:`.
      - none
    QUORATE_POLICY:
      - The [policy](../how-to/permissions.md) file, which controls who can start runs and make decisions.
      - none
    QUORATE_OWNER:
      - A worker refuses to start with it. Put the key under `signers` in a policy.
      - none
    QUORATE_TRUST:
      - >-
        `everyone` acts for every caller, for a Temporal server that your network protects. `owner` acts only for [the
        owner](../how-to/permissions.md#the-owner) and the policy's signers. The lab sets `lab`.
      - '`owner`, unless the policy or Temporal identifies callers'
    QUORATE_TASK_QUEUE:
      - The Temporal task queue. Commands and the chat bot also use it; `quorate up` always uses `quorate`.
      - '`quorate`'
    QUORATE_STATE:
      - The directory for the worker's files and the chat bot's database, `chatops.db`.
      - '`$QUORATE_HOME`'
    QUORATE_AUDIT:
      - The [audit log](../how-to/audit.md), as a SQLite file or a `postgres://…` URL.
      - '`audit/record.db` in `QUORATE_STATE`'
    QUORATE_AUDIT_KEY:
      - The key file that signs the audit log. [All workers](../how-to/workers.md) must use the same key.
      - '`seal.pem` next to the SQLite file; with Postgres, `audit/seal.pem` in `QUORATE_STATE`'
    QUORATE_ANCHORS:
      - External locations that receive each signed audit log checkpoint, separated by commas. Each is `file:PATH` or `syslog:`.
      - none
    QUORATE_AUDIT_BREAK_GLASS:
      - For emergencies only. A reason to let runs continue while the audit log cannot be written. The worker buffers events in a file and records them later.
      - not set
    QUORATE_NOTIFY:
      - Where [notifications](../how-to/notifications.md) are sent. Either a YAML file of channels, or space-separated URLs with an optional name and format, such as `ops=slack:https://…`.
      - none
    QUORATE_REMIND:
      - How long a run waits before sending its first reminder. Minimum `2s`.
      - '`15m`'
    QUORATE_HTTP:
      - The host names, IP addresses and networks that `http.request` can reach, separated by spaces, such as `*.example.org 10.0.0.0/8`.
      - all except this machine and link-local and cloud metadata addresses
    QUORATE_TEMPORAL_UI:
      - The Temporal UI's URL, for links. Commands and the console also use it.
      - the UI of `quorate up` or Temporal Cloud
    QUORATE_CONSOLE_URL:
      - The [console](../how-to/console.md)'s URL, for links to questions, forms and reports.
      - none
    QUORATE_AUDIT_URL:
      - The URL of `quorate audit serve`, for links to reports.
      - '`$QUORATE_CONSOLE_URL`'
    QUORATE_CONTINUOUS_BACKUP:
      - Set to `off` to disable [continuous backups](backup-storage.md), and the worker's checks of all backups. Use the same value on all workers.
      - '`on`'
    QUORATE_TEMPORARY_WORKER:
      - Set to `on` if the worker ends after its run, as under `--local`. Such a worker does not [fence hosts that come back](../how-to/left-out-hosts.md).
      - '`off`'
    QUORATE_HEARTBEAT_TIMEOUT:
      - How long a worker can go without a heartbeat before it is considered dead and another takes over. Minimum `2s`.
      - '`10s`'
    QUORATE_STOP_WAIT:
      - How long a worker that is shutting down waits for a stopped member to come back, from `0s` to `24h`.
      - '`5m`'
    QUORATE_LISTEN:
      - The `HOST:PORT` that serves [`/healthz`, `/readyz` and `/metrics`](../how-to/monitor.md), without TLS or authentication.
      - no listener
    QUORATE_LOG:
      - The log format, `text` or `json`.
      - '`text`'

  Command line:
    QUORATE_HOME:
      - The absolute path of Quorate's state directory on this machine.
      - '`$XDG_STATE_HOME/quorate`, otherwise `~/.quorate`'
    QUORATE_SETTINGS:
      - A file of `NAME=VALUE` lines with defaults for the other settings. `./` starts a path next to that file.
      - for root, those of [the installation](../how-to/install.md)
    QUORATE_BY:
      - Your name in the audit log.
      - '`USER@MACHINE`'
    QUORATE_KEY:
      - The key file that [signs](../how-to/permissions.md) your start requests and decisions.
      - none
    QUORATE_SIGNER:
      - The key's name in the policy.
      - your name, without `@MACHINE`
    QUORATE_DEBUG:
      - Set to `1` to include stack traces in error messages.
      - not set
    QUORATE_CACHE:
      - The absolute path of the directory where downloaded binaries are cached. It can be cleared while no lab is running.
      - '`$XDG_CACHE_HOME/quorate`, otherwise `~/.cache/quorate`'
    QUORATE_KUBERNETES:
      - The absolute path of a directory with kubelet, kubeadm and kube-apiserver for the lab.
      - the PATH, otherwise downloaded or built

  Console:
    QUORATE_OIDC_ISSUER:
      - The OpenID Connect provider's HTTPS URL. Enables login, which also requires `QUORATE_POLICY`.
      - no login; loopback only
    QUORATE_OIDC_CLIENT_ID:
      - The console's client ID.
      - required for login
    QUORATE_OIDC_CLIENT_SECRET:
      - The console's client secret.
      - none
    QUORATE_OIDC_SCOPES:
      - The scopes to request.
      - '`openid profile`, and `email` and `groups` if offered'
    QUORATE_OIDC_NAME_CLAIM:
      - The claim that contains the user's name. Choose one that users cannot change.
      - '`preferred_username`'
    QUORATE_OIDC_GROUPS_CLAIM:
      - The claim that contains the user's groups.
      - '`groups`'
    QUORATE_CONSOLE_URL:
      - The console's public HTTPS URL, without a path.
      - required for login
    QUORATE_KEY:
      - The key file with which the console signs start requests and decisions.
      - required for login
    QUORATE_CONSOLE_SESSION:
      - How long a login session lasts.
      - '`8h`'

  Alerts:
    QUORATE_ALERTS:
      - The [alert rules](../how-to/alerts.md) file. Set it for both `quorate alerts` and the workers, which read its `silences`.
      - none; no silences
    QUORATE_ALERTS_TOKEN:
      - The bearer token that webhook senders must present. At least 16 characters, without spaces.
      - required
    QUORATE_ALERTS_TOKEN_FILE:
      - A file that contains the token. Takes precedence over `QUORATE_ALERTS_TOKEN`.
      - none

  Chat:
    QUORATE_MATRIX_SERVER:
      - The homeserver's URL, such as `https://matrix.example.org`.
      - required for Matrix
    QUORATE_MATRIX_TOKEN:
      - The access token of the bot's own account.
      - required for Matrix
    QUORATE_MATRIX_TOKEN_FILE:
      - A file to read instead of `QUORATE_MATRIX_TOKEN`.
      - none
    QUORATE_MATRIX_ROOMS:
      - Room IDs or aliases, separated by spaces or commas. The bot ignores encrypted rooms.
      - required for Matrix
    QUORATE_MATRIX_TRUST:
      - Other homeservers whose users can use the bot.
      - none
    QUORATE_SLACK_BOT_TOKEN:
      - The bot token, `xoxb-…`.
      - required for Slack
    QUORATE_SLACK_BOT_TOKEN_FILE:
      - A file to read instead of `QUORATE_SLACK_BOT_TOKEN`.
      - none
    QUORATE_SLACK_APP_TOKEN:
      - The app-level token, `xapp-…`. Selects Socket Mode, which needs no open port.
      - required for Socket Mode
    QUORATE_SLACK_APP_TOKEN_FILE:
      - A file to read instead of `QUORATE_SLACK_APP_TOKEN`.
      - none
    QUORATE_SLACK_SIGNING_SECRET:
      - The signing secret. Selects HTTP instead of Socket Mode; do not also set the app-level token.
      - required for HTTP
    QUORATE_SLACK_SIGNING_SECRET_FILE:
      - A file to read instead of `QUORATE_SLACK_SIGNING_SECRET`.
      - none
    QUORATE_SLACK_LISTEN:
      - The `HOST:PORT` that receives Slack's requests at `/slack/events`, such as `127.0.0.1:3000`.
      - required for HTTP
    QUORATE_SLACK_CHANNELS:
      - The IDs of the channels to serve. The bot must be a member of each.
      - required for Slack
    QUORATE_KEY:
      - The key file with which the bot signs start requests and decisions. Generated on first start.
      - '`chatops.pem` in `QUORATE_STATE`'
    QUORATE_CHATOPS_WITHIN:
      - How long users have to respond to a plan or question.
      - '`1h`'
    QUORATE_CHATOPS_ANNOUNCE:
      - Set to `off` to show only runs started from chat.
      - '`on`'
    QUORATE_CHATOPS_RATE:
      - The chat server's rate limit for the bot, as messages per interval.
      - '`10/50s` on Matrix, `5/6s` on Slack'
    QUORATE_CHATOPS_METRICS:
      - The `HOST:PORT` that serves Prometheus metrics, such as `127.0.0.1:9478`.
      - no listener
    QUORATE_REMIND:
      - How long the bot waits before its first reminder.
      - '`15m`'
    QUORATE_CONSOLE_URL:
      - The console's URL, for links to questions.
      - none
    QUORATE_AUDIT_URL:
      - The URL of `quorate audit serve`, for links to reports.
      - '`$QUORATE_CONSOLE_URL`'
