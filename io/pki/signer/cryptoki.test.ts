// Opening a session, against SoftHSM.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../core/testing/skip.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { Session } from './cryptoki.ts';
import { NO_SOFTHSM, PIN, SoftToken } from './testing/softhsm.ts';
import { parseTokenUri, type TokenUri } from './token-uri.ts';

if (NO_SOFTHSM === undefined) suite();
else skip(test, 'opening a PKCS#11 session', NO_SOFTHSM);

function suite(): void {
  test('a token that is missing for a moment still opens', () => {
    const token = new SoftToken(tempDir());
    const { wait } = Atomics;
    token.unplug();
    // The pause between attempts blocks the thread, so no timer could do this.
    Atomics.wait = () => {
      token.plugIn();
      return 'timed-out';
    };
    try {
      const session = new Session(parseTokenUri(token.uri('key')) as TokenUri, PIN, false);
      assert.equal(session.find([]), []);
      session.close();
    } finally {
      Atomics.wait = wait;
    }
  });
}

test.run();
