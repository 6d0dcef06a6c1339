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

/** The public name of an input or effect. A peer call is named after its method. */
export function labelOf(event: { readonly kind: string; readonly method?: string }): string {
  const { kind, method } = event;
  if (method === undefined) return RELEASED.get(kind) ?? kind;
  if (kind === 'call') return method;
  if (kind === 'incoming-call') return `${method}-asked`;
  return 'answer' in event ? `${method}ed` : `un${method}ed`;
}
