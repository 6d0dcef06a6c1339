// The settings that copy the audit log to a file or to syslog.

import type { RustSettings, Settings } from '../../config/config.ts';
import { ignored, only } from '../../config/rust-settings.ts';
import type { SettingTable, Values } from '../../config/setting/setting.ts';

const SERVER = {
  audit_log_file: {
    type: 'text',
    scope: 'node',
    use: 'output',
    format: 'path',
    optional: true,
    example: '/var/log/akamu/audit.jsonl',
    doc:
      'Also write the audit log to this file, one JSON object per line. It is always stored ' +
      'in the database.',
    breaks: 'The server does not start if the file is not writable.',
  },
  audit_syslog: {
    type: 'text',
    scope: 'node',
    format: 'syslog-address',
    optional: true,
    example: 'tls://logs.example.com:6514',
    doc: 'Also send the audit log to syslog: "tls://…", "tcp://…", "udp://…" or "unix:/dev/log".',
    breaks: 'TCP and UDP are unencrypted, and UDP can lose entries.',
  },
} satisfies SettingTable;

declare module '../../config/config.ts' {
  interface ServerConfig extends Values<typeof SERVER> {}
}

const RUST_SETTINGS: RustSettings = {
  admin: {
    audit_alarm_action: only('syslog', 'Akamu never halts; alert on the events in audit_syslog'),
    audit_alarm_threshold: ignored('alert on the events in audit_syslog'),
    audit_max_events: ignored('the audit log has a fixed size; audit_log_file keeps everything'),
    audit_max_rows: ignored('the audit log has a fixed size; audit_log_file keeps everything'),
    audit_overflow: only(
      'drop_oldest',
      'Akamu never halts; keep every entry with audit_log_file or audit_syslog in [server]',
    ),
  },
};

export const settings: Settings = {
  groups: [{ section: 'server', order: 50, keys: SERVER }],
  rustSettings: RUST_SETTINGS,
};
