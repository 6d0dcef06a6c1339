// The limits of enrollment.

export const ENROLLMENT_LIMITS = {
  /** The shortest start of a secret that counts as its password: 144 bits. libest allows only 30. */
  passwordCharacters: 24,
  /** Consecutive wrong passwords from one address, after which further ones are throttled. */
  wrongPasswords: 10,
  lockoutMs: 60_000,
  /** How far the clock of a token's issuer may be off. */
  clockToleranceSecs: 60,
  /** The longest `sub` claim. Kubernetes can exceed the 255 of OpenID Connect. */
  subjectCharacters: 512,
} as const;
