// What the start page says about each ACME client, around the lines to copy.
// Invariant: whoever follows it has a certificate that renews itself.

import type { Config } from '../../io/config/index.ts';
import {
  acmeShLines,
  caddyLines,
  certbotLines,
  lego4Lines,
  legoLines,
  traefikLines,
} from './client-commands.ts';

/** Sentences, and between them lines to copy. */
export interface Advice {
  readonly title: string;
  readonly steps: readonly (string | readonly string[])[];
}

/** Stands in the lines for the name that the certificate is for. */
export const NAME = 'NAME';
/** The list of CAs of Debian, Ubuntu and Alpine. */
const SYSTEM_LIST = '/etc/ssl/certs/ca-certificates.crt';
const SNAP_UNIT = '/etc/systemd/system/snap.certbot.renew.service.d';

export function clients(config: Config): readonly Advice[] {
  const reader = { name: NAME, isRoot: false };
  const lego = legoLines(config, NAME);
  const lego4 = lego4Lines(config, NAME);
  return [
    {
      title: 'certbot',
      steps: [
        certbotLines(config, reader),
        'The package of your distribution has set up a timer that renews the certificate.',
        'certbot from snap knows only a list of its own. Tell its timer to take the list of the ' +
          'system, and order with this:',
        [
          `sudo mkdir -p ${SNAP_UNIT}`,
          `printf '[Service]\\nEnvironment=REQUESTS_CA_BUNDLE=%s\\n' \\`,
          `  ${SYSTEM_LIST} |`,
          `  sudo tee ${SNAP_UNIT}/ca.conf`,
          'sudo systemctl daemon-reload',
          ...certbotLines(config, { ...reader, rootFile: SYSTEM_LIST }),
        ],
      ],
    },
    {
      title: 'lego',
      steps: [
        'The first command gets the certificate, the second has cron renew it. From version 5 on:',
        lego.order,
        lego.renew,
        'Version 4, which most distributions have:',
        lego4.order,
        lego4.renew,
        'The certificates are in /var/lib/lego/certificates.',
      ],
    },
    {
      title: 'acme.sh',
      steps: [
        'As root. Installing acme.sh has set up the cron job that renews:',
        acmeShLines(config, NAME),
      ],
    },
    {
      title: 'Caddy',
      steps: ['In the Caddyfile; Caddy renews by itself:', caddyLines(config, NAME)],
    },
    {
      title: 'Traefik',
      steps: [
        'In the static configuration; Traefik renews by itself:',
        traefikLines(config),
        'Routers name the resolver: tls.certResolver: private. A container does not see the ' +
          'list of its host: mount the root certificate, and set LEGO_CA_CERTIFICATES to its path ' +
          'in the definition of the container.',
      ],
    },
  ];
}
