// Validates internationalized labels (A-labels, RFC 5890 §2.3.2.1): `xn--` plus the Punycode (RFC
// 3492) of non-ASCII text. Clients decode them for display, and some reject invalid ones.
// Invariant: no label is accepted that two programs could read as different names.

/** RFC 3492 §5. */
const BASE = 36;
const T_MIN = 1;
const T_MAX = 26;
const SKEW = 38;
const DAMP = 700;
const INITIAL_BIAS = 72;
const INITIAL_N = 128;
const MAX_CODE_POINT = 0x10ffff;
const DIGITS = 'abcdefghijklmnopqrstuvwxyz0123456789';

/** Whitespace, control and private-use characters. Joiners are allowed: some scripts need them. */
const INVISIBLE = /(?!\u200c|\u200d)[\p{Z}\p{Cc}\p{Cf}\p{Co}]/u;

/** Why a lower-case `xn--` label is invalid; undefined for valid A-labels and all other labels. */
export function aLabelError(label: string): string | undefined {
  if (!label.startsWith('xn--')) return undefined;
  const text = decode(label.slice(4));
  if (text === undefined || INVISIBLE.test(text)) {
    return `"${label}" is not a valid internationalized label (RFC 3492, RFC 5892)`;
  }
  if (!/[^ -~]/.test(text))
    return `"${label}" decodes to plain ASCII, so it must not be Punycode (RFC 5890 §2.3.2.1)`;
  const isStable = text.normalize('NFC') === text && text.toLowerCase() === text;
  // A program that normalizes what it shows would encode it as another name.
  return isStable ? undefined : `"${label}" is not in normalized form (RFC 5891 §4.2)`;
}

/** Decodes Punycode (RFC 3492 §6.2); undefined if it is malformed. */
function decode(encoded: string): string | undefined {
  const end = encoded.lastIndexOf('-');
  const points = end > 0 ? Array.from(encoded.slice(0, end), (each) => each.charCodeAt(0)) : [];
  let n = INITIAL_N;
  let i = 0;
  let bias = INITIAL_BIAS;
  for (let at = end > 0 ? end + 1 : 0; at < encoded.length;) {
    const before = i;
    let weight = 1;
    for (let k = BASE; ; k += BASE) {
      const digit = DIGITS.indexOf(encoded[at++] ?? '-');
      if (digit < 0) return undefined;
      i += digit * weight;
      const threshold = Math.min(T_MAX, Math.max(T_MIN, k - bias));
      if (digit < threshold) break;
      weight *= BASE - threshold;
      if (weight > Number.MAX_SAFE_INTEGER / BASE) return undefined;
    }
    const length = points.length + 1;
    bias = adapt(i - before, length, before === 0);
    n += Math.floor(i / length);
    i %= length;
    if (n > MAX_CODE_POINT || (n >= 0xd800 && n < 0xe000)) return undefined;
    points.splice(i++, 0, n);
  }
  return String.fromCodePoint(...points);
}

/** RFC 3492 §6.1. */
function adapt(delta: number, length: number, isFirst: boolean): number {
  let left = isFirst ? Math.floor(delta / DAMP) : delta >> 1;
  left += Math.floor(left / length);
  let k = 0;
  for (; left > ((BASE - T_MIN) * T_MAX) >> 1; k += BASE) left = Math.floor(left / (BASE - T_MIN));
  return k + Math.floor(((BASE - T_MIN + 1) * left) / (left + SKEW));
}
