// Serial numbers as people type them and as lists show them, for commands and the console.
// Invariant: a whole serial number takes precedence over the longer ones that start with it.

/** A prefix of this length identifies a certificate, and is accepted in place of its serial. */
export const SERIAL_DIGITS = 12;
/** A shorter number, such as OpenSSL's 01 or 1000, can be the start of another by chance. */
export const MIN_PREFIX_DIGITS = 5;
/** Short serial numbers are sequential, so they differ only at the end. */
const MAX_SHOWN_DIGITS = 16;

/** The digits of a serial number or of its start, in any common notation. Undefined if invalid. */
export function serialDigits(text: string): string | undefined {
  const digits = text
    .toLowerCase()
    .replace(/[\s:]/g, '')
    .replace(/^(?:serial=)?(?:0x)?/, '')
    .replace(/^(?:00)+(?=.)/, '');
  return /^0?[0-9a-f]{1,40}$/.test(digits) ? digits.slice(-40) : undefined;
}

/** A serial number as stored: lower case, whole bytes, no leading zeros. Undefined if invalid. */
export function serialOf(text: string): string | undefined {
  const digits = serialDigits(text)?.replace(/^0(?=.)/, '');
  return digits === undefined || digits.length % 2 === 0 ? digits : `0${digits}`;
}

/** The digits, if there are enough of them to stand for a longer serial number. */
export function serialPrefix(text: string, minDigits = SERIAL_DIGITS): string | undefined {
  const digits = serialDigits(text);
  return digits !== undefined && digits.length >= minDigits ? digits : undefined;
}

/** The items with this serial number, or else those whose serial number starts with it. */
export function matchSerial<T extends { readonly serial: string }>(
  text: string,
  items: readonly T[],
  minDigits = SERIAL_DIGITS,
): readonly T[] {
  const whole = serialOf(text);
  const exact = items.filter(({ serial }) => serial === whole);
  const prefix = serialPrefix(text, minDigits);
  if (exact.length > 0 || prefix === undefined) return exact;
  return items.filter(({ serial }) => serial.startsWith(prefix));
}

/** A serial number as lists show it. */
export function shortSerial(serial: string): string {
  return serial.length <= MAX_SHOWN_DIGITS ? serial : serial.slice(0, SERIAL_DIGITS);
}
