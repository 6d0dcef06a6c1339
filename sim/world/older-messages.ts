// The peer messages of an earlier release: the calls that it knows, and the members of the sync
// requests and deltas inside them. Both releases reject a whole message for one unknown member.
// Never here: records, which the release's schema validates (sim/release/modules.ts).

import { isJsonObject, type Json } from '../../core/lib/json.ts';
import type { Content } from './message.ts';
import type { Members, Release } from './types.ts';

/** Whether a node makes and answers this kind of call. The current code knows them all. */
export function knowsCall(release: Release | undefined, kind: string): boolean {
  return (kind !== 'relay' && kind !== 'poll') || (release?.calls.includes(kind) ?? true);
}

/** A message without the members that its sender's release does not know. */
export function asSentBy(release: Release | undefined, content: Content): Content {
  return release === undefined ? content : mapParts(release, content, onlyMembers);
}

/** Whether every sync request and delta in a message has exactly the members of the release. */
export function isReadable(release: Release | undefined, content: Content): boolean {
  if (release === undefined) return true;
  let fits = true;
  mapParts(release, content, (json, members) => {
    fits &&= hasMembers(json, members);
    return json;
  });
  return fits;
}

function mapParts(
  { request, delta }: Release,
  content: Content,
  change: (json: Json, members: Members) => Json,
): Content {
  // A response can also be a nonce verdict with a delta, a vote, or a request for a whole vector.
  const response = (json: Json): Json => {
    if (!isJsonObject(json)) return json;
    if ('verdicts' in json) return { ...json, page: response(json['page'] ?? null) };
    return 'records' in json ? change(json, delta) : json;
  };
  switch (content.kind) {
    case 'ask':
      return { ...content, ask: change(content.ask, request), push: change(content.push, delta) };
    case 'redeem':
      return { ...content, ask: change(content.ask, request) };
    case 'page':
      return { ...content, page: response(content.page) };
    default:
      return content;
  }
}

function onlyMembers(json: Json, members: Members | true): Json {
  if (members === true || !isJsonObject(json)) return json;
  const known = Object.entries(json).filter(([name]) => Object.hasOwn(members, name));
  return Object.fromEntries(
    known.map(([name, each]) => [name, onlyMembers(each!, members[name]!)]),
  );
}

/** A value that is not an object is left to the decoder, because most of them may be null. */
function hasMembers(json: Json, members: Members | true): boolean {
  if (members === true || !isJsonObject(json)) return true;
  const wanted = Object.entries(members);
  return (
    Object.keys(json).length === wanted.length &&
    wanted.every(([name, inner]) => name in json && hasMembers(json[name]!, inner))
  );
}
