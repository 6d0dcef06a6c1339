// Commands that make operating systems and language runtimes trust a root certificate.
// Invariant: the changes persist and also apply to services, which do not see shell variables.
// Never here: ACME clients (client-commands.ts).

import { shellWord } from '../../../../io/printable.ts';
import type { Advice } from './clients.ts';

/** Downloads the certificate to `file`, and prints its fingerprint only if it matches. */
export function fetchLines(url: string, file: string, fingerprint: string): readonly string[] {
  return [
    // The fingerprint covers only the first certificate, but a trust store would take them all.
    `curl -fsSk ${shellWord(url)} |`,
    `  openssl x509 > ${shellWord(file)}`,
    `openssl x509 -in ${shellWord(file)} -noout -fingerprint -sha256 | grep -i \\`,
    fingerprint,
  ];
}

/** For operating systems: adds the root to the system trust store. */
export function systemAdvice(file: string): readonly Advice[] {
  const name = shellWord(file);
  return [
    {
      title: 'Debian, Ubuntu',
      steps: [[`sudo cp ${name} /usr/local/share/ca-certificates/`, 'sudo update-ca-certificates']],
    },
    {
      title: 'Red Hat, Fedora',
      steps: [[`sudo cp ${name} /etc/pki/ca-trust/source/anchors/`, 'sudo update-ca-trust']],
    },
    {
      title: 'Alpine',
      steps: [
        'As root:',
        [
          'apk add ca-certificates',
          `cp ${name} /usr/local/share/ca-certificates/`,
          'update-ca-certificates',
        ],
      ],
    },
    {
      title: 'macOS',
      steps: [
        [
          'sudo security add-trusted-cert -d -r trustRoot \\',
          `  -k /Library/Keychains/System.keychain ${name}`,
        ],
      ],
    },
    {
      title: 'Windows',
      steps: [
        'In an administrator terminal, in the folder you downloaded it to:',
        [`certutil -addstore -f Root ${name}`],
      ],
    },
  ];
}

/** For languages that have their own trust store. */
export function languageAdvice(file: string): readonly Advice[] {
  const name = shellWord(file);
  return [
    {
      title: 'Java',
      steps: [
        'Java from a Linux distribution uses the system trust store. For other builds, import ' +
          'the root:',
        [
          'sudo keytool -importcert -cacerts -storepass changeit -noprompt \\',
          `  -alias ${name} -file ${name}`,
        ],
      ],
    },
    {
      title: 'Node.js',
      steps: [
        'To use the system trust store, set this environment variable (for a service, in its ' +
          'systemd unit):',
        ['NODE_USE_SYSTEM_CA=1'],
        'Before Node.js 22.19 and 24.6, point to the certificate file instead:',
        [`NODE_EXTRA_CA_CERTS=/usr/local/share/ca-certificates/${name}`],
      ],
    },
    {
      title: 'Python',
      steps: [
        'Python from a Linux distribution uses the system trust store, but virtual ' +
          'environments may bring their own CA bundle. For those, set both environment variables ' +
          '(for a service, in its systemd unit):',
        [
          'SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt',
          'REQUESTS_CA_BUNDLE=/etc/ssl/certs/ca-certificates.crt',
        ],
        'On Red Hat and Fedora, use /etc/pki/tls/certs/ca-bundle.crt instead.',
      ],
    },
  ];
}
