// Client addresses of every family and spelling, and every channel on which one can reach a listener.
// Invariant: these addresses are only data. Never connect to them.

import { ipToBytes } from '../../../core/lib/names/ip-address.ts';

export const TRUSTED_PROXIES = ['10.0.0.0/30', '2001:db8:f::10'];

/** The address to record, and the network whose limits apply. */
interface Identity {
  readonly address: string | undefined;
  readonly network: string | undefined;
}

interface Client extends Identity {
  readonly text: string;
}

export interface Visit extends Identity {
  /** The remote address of the connection. Undefined on a Unix socket. */
  readonly peer: string | undefined;
  readonly proxyHeader?: Buffer;
  /** The X-Forwarded-For headers. */
  readonly forwarded?: readonly string[];
}

const client = (text: string, address = text, network = address) => ({ text, address, network });
const IPV4 = client('192.0.2.1');
const IPV6 = client('2001:db8:1:2::1', undefined, '2001:db8:1:2::/64');
const NEIGHBOR = client('2001:db8:1:2:ffff:ffff:ffff:ffff', undefined, IPV6.network);
const MAPPED = client('::ffff:192.0.2.1', IPV4.address);
const LINK_LOCAL = client('fe80::1%eth0', 'fe80::1', 'fe80::/64');

const FEW = [IPV4, IPV6, NEIGHBOR];
const WITHOUT_ZONE = [
  ...FEW,
  MAPPED,
  client('::ffff:192.0.2.2', '192.0.2.2'),
  client('2001:db8:1:3::1', undefined, '2001:db8:1:3::/64'),
  // It ends like a mapped address.
  client('2001:db8::ffff:c000:201', undefined, '2001:db8::/64'),
];
const ON_SOCKETS = [...WITHOUT_ZONE, LINK_LOCAL];
const IN_HEADERS: readonly Client[] = [
  ...ON_SOCKETS,
  { ...IPV4, text: '192.0.2.1:5000' },
  { ...IPV4, text: '[::FFFF:192.0.2.1]:5000' },
  { ...IPV4, text: '::ffff:c000:201' },
  { ...IPV6, text: '[2001:db8:1:2::1]' },
  { ...IPV6, text: '2001:0DB8:0001:0002:0:0:0:0001' },
  { ...LINK_LOCAL, text: '[fe80::1%eth0]:443' },
];

const PROXY = '10.0.0.1';
const FORGED = '198.51.100.7';

function proxyText(source: string): Buffer {
  const [family, target] = source.includes(':') ? ['TCP6', '::1'] : ['TCP4', '127.0.0.1'];
  return Buffer.from(`PROXY ${family} ${source} ${target} 5000 443\r\n`);
}

function proxyBinary(source: string): Buffer {
  const bytes = ipToBytes(source)!;
  const head = [0x21, bytes.length === 4 ? 0x11 : 0x21, 0, 2 * bytes.length + 4];
  const rest = [...head, ...bytes, ...bytes.map(() => 1), 0x13, 0x88, 0x01, 0xbb];
  return Buffer.concat([Buffer.from('\r\n\r\n\0\r\nQUIT\n'), Buffer.from(rest)]);
}

function visits(
  clients: readonly Client[],
  arrive: (text: string) => Omit<Visit, keyof Identity>,
): readonly Visit[] {
  return clients.map(({ text, ...identity }) => ({ ...identity, ...arrive(text) }));
}

/** Each list has clients that must share a limit, and clients that must not. */
export const CHANNELS: Readonly<Record<string, readonly Visit[]>> = {
  'directly, with a forged header': [
    ...visits(ON_SOCKETS, (peer) => ({ peer, forwarded: [FORGED] })),
    // These are next to the trusted proxies.
    ...visits(
      [client('10.0.0.4'), client('2001:db8:f::11', undefined, '2001:db8:f::/64')],
      (peer) => ({ peer, forwarded: [FORGED] }),
    ),
  ],
  'through a proxy': visits(IN_HEADERS, (text) => ({ peer: PROXY, forwarded: [text] })),
  'with a PROXY protocol header': [
    ...visits(WITHOUT_ZONE, (text) => {
      return { peer: PROXY, proxyHeader: proxyBinary(text), forwarded: [FORGED] };
    }),
    ...visits([MAPPED, IPV6], (text) => ({
      peer: `::ffff:${PROXY}`,
      proxyHeader: proxyText(text),
    })),
  ],
  'through other proxies': [
    ...visits([IPV4, IPV6], (text) => {
      return { peer: '2001:db8:f::10', forwarded: [FORGED, `${text} ,::ffff:10.0.0.2`] };
    }),
    ...visits([MAPPED], (text) => {
      return { peer: PROXY, proxyHeader: proxyText('10.0.0.3'), forwarded: [text] };
    }),
    ...visits([NEIGHBOR], (text) => ({ peer: undefined, forwarded: [`${FORGED}, ${text}`] })),
  ],
  'through a proxy that names no client': [
    ...visits([client(PROXY)], (peer) => ({ peer })),
    ...visits([client(PROXY)], (peer) => ({ peer, forwarded: [`${FORGED}, unknown`] })),
    { peer: undefined, address: undefined, network: undefined },
  ],
};

export function describeVisit({ peer = 'a Unix socket', proxyHeader, forwarded, address }: Visit) {
  const headers = [proxyHeader && 'PROXY', forwarded && `X-Forwarded-For: ${forwarded.join('; ')}`];
  return `${address} from ${[peer, ...headers].filter(Boolean).join(' with ')}`;
}
