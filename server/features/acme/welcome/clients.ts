// The start page's instructions for each ACME client.
// Invariant: following them gives a certificate that renews automatically.

import type { Config } from '../../../config/config.ts';
import {
  acmeShLines,
  caddyLines,
  certbotLines,
  lego4Lines,
  legoLines,
  traefikLines,
} from './client-commands.ts';

/** Sentences interleaved with lines to copy. */
export interface Advice {
  readonly title: string;
  readonly steps: readonly (string | readonly string[])[];
}

/** The placeholder for the certificate's name. */
export const NAME = 'NAME';
/** The system trust store on Debian, Ubuntu and Alpine. */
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
        "Your distribution's certbot package includes a timer that renews the certificate.",
        'The certbot snap ignores the system trust store. If you use the snap, run these ' +
          'commands instead:',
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
        'The first command gets the certificate and the second adds a cron job to renew it. ' +
          'For lego 5 and later:',
        lego.order,
        lego.renew,
        'For lego 4, which most distributions ship:',
        lego4.order,
        lego4.renew,
        'Certificates are saved in /var/lib/lego/certificates.',
      ],
    },
    {
      title: 'acme.sh',
      steps: [
        'Run this as root. The cron job installed by acme.sh renews the certificate.',
        acmeShLines(config, NAME),
      ],
    },
    {
      title: 'Caddy',
      steps: [
        'Add this to your Caddyfile. Caddy renews certificates automatically.',
        caddyLines(config, NAME),
      ],
    },
    {
      title: 'Traefik',
      steps: [
        'Add this to the static configuration. Traefik renews certificates automatically.',
        traefikLines(config),
        "Then set tls.certResolver: private on your routers. Containers do not use the host's " +
          'trust store, so mount the root certificate and set LEGO_CA_CERTIFICATES to its path ' +
          'inside the container.',
      ],
    },
  ];
}
