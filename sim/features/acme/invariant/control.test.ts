import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Effect } from '../../../../core/modules.ts';
import { History, record } from '../../../testing/history.ts';
import { control } from './control.ts';

const INVARIANT = 'an authorization needs a successful validation';
const request = {
  type: 'http-01',
  identifier: { type: 'dns', value: 'a.example' },
  wildcard: false,
  token: 't',
  keyAuthorization: 't.k',
  accountUrl: 'https://ca.sim/acme/account/a',
  caaIdentities: [],
  sinceMonoMs: 0,
  afterMs: 0,
} as const;

function persist(type: string): Effect {
  const fields = { status: 'valid', [type]: 'valid' };
  const records = [record('authorization/z', fields)];
  return { kind: 'persist', records, forget: [], metadata: new Map() };
}

function validated(ok: boolean): Parameters<History['step']>[1] {
  const result = ok ? { ok } : { ok, problem: 'dns' as const, detail: 'nothing there' };
  return { kind: 'validated', authorization: 'z', attempt: request, result };
}

test('an authorization that becomes valid without a probe is caught', () => {
  const history = new History(control());
  history.step(0, { kind: 'tick' }, [persist('http-01')]);
  assert.equal(history.invariants, [INVARIANT]);
});

test('a failed probe, or one of another challenge, proves nothing', () => {
  const history = new History(control());
  history.step(0, validated(false), [persist('http-01')]);
  history.step(0, validated(true), [persist('dns-01')]);
  assert.equal(history.invariants, [INVARIANT, INVARIANT]);
});

test('RFC 8555 §7.1.3: a wildcard that is not probed by DNS is caught', () => {
  const history = new History(control());
  const probe = { ...request, wildcard: true };
  history.step(0, { kind: 'tick' }, [
    { kind: 'validate', authorization: 'z', request: probe },
    { kind: 'validate', authorization: 'y', request },
  ]);
  assert.equal(history.invariants, [INVARIANT]);
});

test('a successful probe on one node counts on all nodes', () => {
  const history = new History(control());
  const dns = { ...request, type: 'dns-01', wildcard: true } as const;
  history.step(1, { kind: 'tick' }, [{ kind: 'validate', authorization: 'z', request: dns }]);
  history.step(1, validated(true), [persist('http-01')]);
  history.step(0, { kind: 'sync-response', from: 'n1', page: null }, [persist('http-01')]);
  assert.equal(history.findings, []);
});

test('RFC 9444 §4.1: a subdomain authorization validated through a single host is caught', () => {
  const written = (type: string): readonly string[] => {
    const history = new History(control());
    const attempt = { ...request, type: type as 'dns-01' };
    history.step(0, { kind: 'validated', authorization: 'z', attempt, result: { ok: true } });
    const made = { at: 'x', value: { subdomains: true } } as never;
    const wide = record('authorization/z', { status: 'valid', [type]: 'valid', made });
    history.writes(0, [wide], 1);
    return history.invariants;
  };
  assert.equal(written('http-01'), [INVARIANT]);
  assert.equal(written('dns-01'), []);
});

test.run();
