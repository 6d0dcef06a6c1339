// A node with single sign-on, and a browser's part of a login at the faulty provider.

import * as assert from 'uvu/assert';
import { type Faults, FaultyProvider } from '../../../../tools/rig/faulty-provider.ts';
import type { Member } from '../../../testing/member.ts';
import { type Start, withMembers } from '../../../testing/members.ts';
import { CALLBACK_PATH, START_PATH } from '../login.ts';
import { oidcSettings } from './settings.ts';

/** As if a proxy terminated TLS. */
export const CONSOLE = 'https://console.test';

export function withProvider(
  run: (node: Member, provider: FaultyProvider, start: Start) => Promise<void>,
  faults: Faults = {},
): Promise<void> {
  return withMembers(async (start, atEnd) => {
    const provider = new FaultyProvider();
    provider.faults = faults;
    await provider.start();
    atEnd(() => provider.close());
    const node = await start('a', { settings: oidcSettings(provider.issuer, CONSOLE) });
    await run(node, provider, start);
  });
}

/** `params` override those of the callback. */
export async function logIn({ url }: Member, params: object = {}, back = '/'): Promise<Response> {
  const started = await fetch(`${url}${START_PATH}?back=${back}`, { redirect: 'manual' });
  if (started.status !== 303) return started;
  const location = new URL(started.headers.get('location')!);
  assert.is(location.searchParams.get('redirect_uri'), CONSOLE + CALLBACK_PATH);
  const granted = (await (await fetch(location)).json()) as object;
  const query = new URLSearchParams({ ...granted, ...params });
  return fetch(`${url}${CALLBACK_PATH}?${query}`, withCookieOf(started));
}

/** The response to `GET /admin/session`, with the cookie of a login that must have succeeded. */
export async function sessionOf({ url }: Member, login: Response): Promise<string> {
  if (!login.ok) assert.unreachable(await login.text());
  return (await fetch(`${url}/admin/session`, withCookieOf(login))).text();
}

function withCookieOf({ headers }: Response): RequestInit {
  return { headers: { cookie: headers.getSetCookie()[0]!.split(';')[0]! } };
}
