// Commands that make operating systems, browsers and language runtimes trust a root certificate.
// Invariant: the changes persist and also apply to services, which do not see shell variables.
// Never here: ACME clients (client-commands.ts).

import { shellWord } from '../../../../io/printable.ts';
import type { Advice } from './clients.ts';

const FOR_ONE_USER =
  'For one user, install certutil (from libnss3-tools or nss-tools), and run this as that user:';
const FOR_ALL_USERS = 'For all users, or for a fleet, install a policy on each host.';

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
      steps: [
        [
          `sudo install -m 644 ${name} /usr/local/share/ca-certificates/`,
          'sudo update-ca-certificates',
        ],
      ],
    },
    {
      title: 'Red Hat, Fedora',
      steps: [
        [`sudo install -m 644 ${name} /etc/pki/ca-trust/source/anchors/`, 'sudo update-ca-trust'],
      ],
    },
    {
      title: 'Alpine',
      steps: [
        'As root:',
        [
          'apk add ca-certificates',
          `install -m 644 ${name} /usr/local/share/ca-certificates/`,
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

/** For browsers on Linux, which ignore the system trust store. */
export function browserAdvice(file: string, fingerprint: string): readonly Advice[] {
  // Several CAs may have the same hostname, and so the same file name.
  const id = `akamu-${fingerprint.replaceAll(':', '').slice(0, 8)}`;
  return [chromiumAdvice(file, id), firefoxAdvice(file, id)];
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

function chromiumAdvice(file: string, id: string): Advice {
  const name = shellWord(file);
  return {
    title: 'Chromium, Chrome',
    steps: [
      FOR_ONE_USER,
      // Chromium prefers ~/.pki, so creating that would hide a database in the newer directory.
      [
        `db=\${XDG_DATA_HOME:-$HOME/.local/share}/pki/nssdb`,
        '[ -d "$db" ] && [ ! -d ~/.pki/nssdb ] || db=~/.pki/nssdb',
        'mkdir -p "$db"',
        `certutil -d "sql:$db" -A -t C,, -n ${id} -i ${name}`,
      ],
      FOR_ALL_USERS,
      // Without the second policy, the certificates of only one file would count.
      [
        `der=$(openssl x509 -in ${name} -outform DER | base64 -w0)`,
        'for dir in /etc/chromium /etc/opt/chrome; do',
        `  printf '{"CACertificates": ["%s"],`,
        `    "PolicyListMultipleSourceMergeList": ["CACertificates"]}' "$der" |`,
        `    sudo install -Dm 644 /dev/stdin $dir/policies/managed/${id}.json`,
        'done',
      ],
    ],
  };
}

function firefoxAdvice(file: string, id: string): Advice {
  const name = shellWord(file);
  return {
    title: 'Firefox',
    steps: [
      FOR_ONE_USER,
      [
        'find ~/.mozilla ~/.config/mozilla ~/snap/firefox -name cert9.db 2>/dev/null |',
        '  while read -r db; do',
        `    certutil -d "sql:\${db%/*}" -A -t C,, -n ${id} \\`,
        `      -i ${name} && echo "Added to $db"`,
        '  done',
      ],
      'If that prints nothing, start Firefox once to create its profile, and try again.',
      `${FOR_ALL_USERS} Firefox reads only one policies.json, so if you have one in its ` +
        'distribution directory, first move it to /etc/firefox/policies.',
      [
        `crt=/etc/firefox/policies/${id}.crt`,
        'json=/etc/firefox/policies/policies.json',
        `sudo install -Dm 644 ${name} $crt`,
        'if sudo test ! -e $json; then',
        `  printf '{"policies": {"Certificates": {"Install": ["%s"]}}}' $crt |`,
        '    sudo install -m 644 /dev/stdin $json',
        'else',
        '  echo "Add $crt to Certificates.Install in $json"',
        'fi',
      ],
    ],
  };
}
