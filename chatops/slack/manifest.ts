/**
 * Builds the Slack app manifest. It uses Socket Mode unless `url` is given, in which case Slack sends requests there.
 * https://docs.slack.dev/reference/app-manifest
 */
export function appManifest(url?: string): object {
  const target = url === undefined ? {} : { request_url: url }
  return {
    display_information: { name: 'Quorate', description: 'Run, monitor and approve runbooks' },
    features: {
      app_home: { messages_tab_enabled: true, messages_tab_read_only_enabled: false },
      bot_user: { display_name: 'quorate', always_online: true },
      slash_commands: [
        {
          command: '/quorate',
          description: 'Run, monitor and approve runbooks',
          usage_hint: 'help',
          should_escape: false,
          ...(url !== undefined && { url }),
        },
      ],
    },
    oauth_config: {
      scopes: {
        bot: [
          'app_mentions:read',
          'channels:history',
          'groups:history',
          'im:history',
          'chat:write',
          'commands',
          'users:read',
        ],
      },
    },
    settings: {
      event_subscriptions: {
        ...target,
        bot_events: ['app_mention', 'message.channels', 'message.groups', 'message.im'],
      },
      interactivity: { is_enabled: true, ...target },
      socket_mode_enabled: url === undefined,
      org_deploy_enabled: false,
      token_rotation_enabled: false,
    },
  }
}
