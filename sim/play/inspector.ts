// Renders the selected node: its fault controls, and the certificates, version vector, leases and
// records on its disk.

import { compareText } from '../../core/crdt/canonical.ts';
import { keyText, type StoredRecord } from '../../core/crdt/record.ts';
import { leaseOf } from '../../core/lease/leases.ts';
import { vectorOfDisk } from '../check/explanation.ts';
import { escapeHtml } from '../trace/html.ts';
import type { Machine } from '../world/machine.ts';
import { nameOf } from './activity.ts';
import { BACKUP_AGE_SECS } from './controls.ts';
import { button, chip, table, type View } from './markup.ts';
import { certificatesOf, newestVector, statusOf } from './stage.ts';

/** Each table shows this many of its newest rows. */
const MAX_ROWS = 50;

export function renderInspector(view: View): string {
  const machine = view.play.run.world.nodes[view.selected]!;
  const [tone, status] = statusOf(view.play, machine);
  const records = [...machine.disk.records()];
  const skew = (label: string, hours: number): string => {
    return button(view, 'skew', label, { argument: String(hours), name: `Clock ${label}` });
  };
  return `<h2>Node n${machine.index} <span class="badge ${tone}">${status}</span></h2>
<div class="row">${machine.isUp ? button(view, 'crash', 'Crash') : button(view, 'restart', 'Restart', { style: 'primary' })}${button(view, 'isolate', 'Isolate')}</div>
<div class="row"><span class="muted">Disk</span>${button(view, 'wipe', 'Wipe', { name: 'Wipe disk' })}${button(view, 'restore', `Restore from ${BACKUP_AGE_SECS} s ago`)}</div>
<div class="row"><span class="muted">Clock</span>${skew('−1h', -1)}${skew('+1h', 1)}${skew('+10d', 240)}${button(view, 'reset-clock', 'Reset', { name: 'Reset clock' })}</div>
<details open id="certificates"><summary>Certificates</summary>${certificates(view, machine)}</details>
<details open id="vector"><summary>Version vector</summary>${vector(view, machine)}</details>
<details open id="leases"><summary>Leases</summary>${leases(records)}</details>
<details id="records"><summary>Records (${records.length})</summary>${recordTable(records)}</details>`;
}

function certificates(view: View, machine: Machine): string {
  const held = certificatesOf(view.play, machine).slice(-MAX_ROWS);
  if (held.length === 0) return '<p class="muted">None on this node yet.</p>';
  const items = held.map(({ serial, name, number, isRevoked }) => {
    const options = { argument: escapeHtml(serial), name: `Revoke certificate ${number}` };
    const action = isRevoked
      ? '<span class="badge bad">revoked</span>'
      : button(view, 'revoke', 'Revoke', options);
    return `<li>${chip(number, isRevoked)}<span class="name">${escapeHtml(name)}</span>${action}</li>`;
  });
  return `<ul>${items.join('')}</ul>`;
}

function vector({ play }: View, { disk }: Machine): string {
  const own = vectorOfDisk(disk);
  const newest = [...newestVector(play)].sort(([a], [b]) => compareText(a, b));
  const rows = newest.slice(-MAX_ROWS).map(([origin, last]) => {
    const seen = own.get(origin) ?? 0;
    const lag = seen < last ? `<span class="warn">${last - seen}</span>` : '0';
    return [escapeHtml(origin), String(seen), lag];
  });
  return `<p class="muted">Writes seen from each node incarnation.</p>${table(['Origin', 'Seen', 'Missing'], rows)}`;
}

function leases(records: readonly StoredRecord[]): string {
  const rows = records.flatMap((record) => {
    const lease = leaseOf(record);
    if (lease === undefined) return [];
    const what = `${record.kind} ${nameOf(record) || record.id}`;
    const state = lease.released ? 'released' : String(record.fields['status'] ?? 'held');
    return [[what, lease.node, String(lease.epoch), state].map(escapeHtml)];
  });
  const about = '<p class="muted">Which node validates or issues for an order.</p>';
  if (rows.length === 0) return `${about}<p class="muted">None yet.</p>`;
  return about + table(['Work', 'Holder', 'Epoch', 'Status'], rows.slice(-MAX_ROWS));
}

function recordTable(records: readonly StoredRecord[]): string {
  const rows = records.slice(-MAX_ROWS).map((record) => {
    const { dot, fields } = record;
    const status = typeof fields['status'] === 'string' ? fields['status'] : '';
    return [keyText(record), `${dot.origin}:${dot.seq}`, status].map(escapeHtml);
  });
  const note = records.length > MAX_ROWS ? `<p class="muted">The last ${MAX_ROWS}.</p>` : '';
  return note + table(['Key', 'Dot', 'Status'], rows);
}
