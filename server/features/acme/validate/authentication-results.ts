// Reads a trusted mail server's Authentication-Results header (RFC 8601) to see who signed a mail.
// Invariant: only that server's topmost (most recent) field counts, except that SPF and DMARC
// fields are skipped, because programs such as OpenDMARC add them above it.
// Never here: checking that the server strips forged fields, as it must (§5).

import { type Entity, headerValues } from './mail-message.ts';

/** One `resinfo` (§2.2), in lower case. */
interface Result {
  readonly method: string;
  readonly result: string;
  /** Such as `header.d`, and also `reason`. Empty if the rest of the result is malformed. */
  readonly properties: ReadonlyMap<string, string>;
}

/** A word (with any quotes removed), or one of the separators `;` and `=`. */
interface Token {
  readonly text: string;
  readonly isWord: boolean;
}

const HOST_METHODS = ['dmarc', 'spf'];

/**
 * Whether `server` reports a valid DKIM signature by `domain` (RFC 8823 §3.2, item 9). A DMARC pass
 * is not enough: unsigned mail also passes if its host is allowed to send for the domain.
 */
export function reportsDkimPass(mail: Entity, server: string, domain: string): boolean {
  const fields = headerValues(mail, 'authentication-results').map(parseField);
  const own = fields.filter(({ authservId }) => authservId === server.toLowerCase());
  const { results = [] } = own.find((field) => !isAboutHost(field.results)) ?? {};
  return results.some((each) => {
    return each.method === 'dkim' && each.result === 'pass' && signerOf(each) === domain;
  });
}

/** False for a field without results: skipping it would let a forged field below it count. */
function isAboutHost(results: readonly Result[]): boolean {
  return results.length > 0 && results.every(({ method }) => HOST_METHODS.includes(method));
}

/**
 * Some servers report only `header.i`. Its domain is the signing domain or a subdomain of it
 * (RFC 6376 §3.5), so the signer controls that domain either way.
 */
function signerOf({ properties }: Result): string | undefined {
  return properties.get('header.d') ?? /@([^@]*)$/.exec(properties.get('header.i') ?? '')?.[1];
}

/** A field that is cut off, or whose version is not 1 (§2.6), has no results. */
function parseField(value: string): { readonly authservId: string; readonly results: Result[] } {
  const { tokens, isComplete } = tokenize(value.toLowerCase());
  const parts: Token[][] = [[]];
  for (const token of tokens) {
    if (!token.isWord && token.text === ';') parts.push([]);
    else parts.at(-1)!.push(token);
  }
  const [[id, version] = [], ...rest] = parts;
  const isUsable = isComplete && (version === undefined || version.text === '1');
  const results = isUsable ? rest.filter((part) => part.length > 0).map(parseResult) : [];
  return { authservId: id?.text ?? '', results };
}

/** Parses `method=result`, then any number of `name=value`. */
function parseResult(tokens: readonly Token[]): Result {
  const pairs: [name: string, value: string][] = [];
  let name: string[] = [];
  for (let at = 0; at < tokens.length; at++) {
    const { text, isWord } = tokens[at]!;
    if (isWord) name.push(text);
    else {
      // Blanks and comments may surround the dot in `header.d` and the slash in `dkim/1`.
      pairs.push([name.join(' ').replace(/ ?([./]) ?/g, '$1'), tokens[++at]?.text ?? '']);
      name = [];
    }
  }
  const [[method, result] = ['', ''], ...rest] = pairs;
  const properties = new Map(rest);
  const isWellFormed = properties.size === rest.length && !rest.some(([key]) => key.includes(' '));
  return {
    method: method.replace(/\/1$/, ''),
    result,
    properties: isWellFormed && name.length === 0 ? properties : new Map(),
  };
}

/**
 * Drops blanks and comments. The sender chooses some quoted values, such as the envelope address,
 * so nothing inside quotes is a separator. Nor is `=` inside a value, as in base64.
 */
function tokenize(text: string): { readonly tokens: Token[]; readonly isComplete: boolean } {
  const tokens: Token[] = [];
  let word: string | undefined;
  let depth = 0;
  let isQuoted = false;
  const endWord = (): void => {
    if (word !== undefined) tokens.push({ text: word, isWord: true });
    word = undefined;
  };
  const isInValue = (): boolean => tokens.at(-1)?.isWord === false && tokens.at(-1)?.text === '=';
  for (let at = 0; at < text.length; at++) {
    const character = text[at]!;
    if (isQuoted) {
      if (character === '"') isQuoted = false;
      else word += character === '\\' ? (text[++at] ?? '') : character;
    } else if (depth > 0 || character === '(') {
      endWord();
      if (character === '\\') at++;
      else if (character === '(') depth++;
      else if (character === ')') depth--;
    } else if (character === ';' || (character === '=' && !isInValue())) {
      endWord();
      tokens.push({ text: character, isWord: false });
    } else if (' \t\r\n'.includes(character)) endWord();
    else {
      isQuoted = character === '"';
      word = (word ?? '') + (isQuoted ? '' : character);
    }
  }
  endWord();
  return { tokens, isComplete: depth === 0 && !isQuoted };
}
