// The reference models' own way from a CA's key to its `[[ca]]` section.

/** A later key adds a dot and a tag to the configured ID, and an order's profile a colon and its name. */
export function configuredId(ca: string): string {
  return ca.split(/[.:]/)[0]!;
}
