// Reads the Cookie header of a request (RFC 6265 §4.2).

export function readCookie(header: string, name: string): string | undefined {
  const prefix = `${name}=`;
  const pair = header.split(/; */).find((each) => each.startsWith(prefix));
  return pair?.slice(prefix.length);
}
