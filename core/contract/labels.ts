// Metric labels and trace lines name inputs and effects. Dashboards and scenario files match on
// those names, so the kinds listed here keep the spelling that they were released with.

const RELEASED: ReadonlyMap<string, string> = new Map([
  ['sync-request', 'asked'],
  ['sync-response', 'told'],
  ['send-sync', 'ask'],
  ['reply', 'tell'],
  ['send-handshake', 'introduce'],
  ['handshake', 'introduced'],
  ['handshake-failed', 'unintroduced'],
  ['command', 'administer'],
  ['result', 'respond'],
]);

/** The public name of a kind of input or effect. */
export function labelOf(kind: string): string {
  return RELEASED.get(kind) ?? kind;
}
