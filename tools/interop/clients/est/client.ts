// What the scenarios need of an EST client (RFC 7030).
// Invariant: a client verifies the server, and trusts only the certificates that it is given.

/** One request. */
export interface Call {
  /** Host and port. */
  readonly server: string;
  readonly label: string | undefined;
  /** CA certificates in PEM, one in each file. */
  readonly trustFiles: readonly string[];
  /** An empty directory for this request. */
  readonly directory: string;
}

export interface Identity {
  /** PEM, without the chain. */
  readonly certificateFile: string;
  readonly keyFile: string;
}

/** Each operation returns the response's certificates in PEM. A CSR's file has DER. */
export interface EstClient {
  caCertificates(call: Call): Promise<string>;
  /** `login` is `USER:PASSWORD`. */
  enroll(call: Call, csrFile: string, login: string): Promise<string>;
  renew(call: Call, csrFile: string, current: Identity): Promise<string>;
}

export interface EstProgram {
  readonly title: string;
  readonly programs: readonly string[];
  /** `home` is an empty directory. */
  open(home: string): EstClient | Promise<EstClient>;
}

export function urlOf({ server, label }: Call, operation: string): string {
  return `https://${server}/.well-known/est/${label === undefined ? '' : `${label}/`}${operation}`;
}
