import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { stableAddress } from './stable-address.ts';

const TABLE = `fe8000000000000000fc00fffe000001 02 40 20 80     eth0
fd000001000000000000000000000009 03 40 00 80    wlan0
fd000002000000000000000000000001 02 40 00 00     eth0
fd00000100000000000000000000aaaa 02 40 00 01     eth0
fd00000100000000000000000000bbbb 02 40 00 21     eth0
fd000001000000000000000000000001 02 40 00 00     eth0
fd000001000000000000000000000002 02 40 00 80     eth0
fd00000300000000000000000000cccc 02 40 00 01     eth0
`;

test('a temporary address is replaced by a stable one of its interface and network', () => {
  assert.is(stableAddress('fd00:1::aaaa', TABLE), 'fd00:1::1');
  assert.is(stableAddress('fd00:1::bbbb', TABLE), 'fd00:1::1');
});

test('an address is kept if it is stable, unknown, or the only one in its network', () => {
  for (const address of ['fd00:1::2', 'fd00:1::7', '10.0.0.1', '', 'fd00:3::cccc']) {
    assert.is(stableAddress(address, TABLE), address);
  }
  assert.is(stableAddress('fd00:1::aaaa', ''), 'fd00:1::aaaa');
});

test.run();
