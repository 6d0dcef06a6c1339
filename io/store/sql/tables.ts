// The tables `records` and `meta` and their indexes, in each SQL dialect.
// Measured for SQLite: a rowid table takes 10 µs per record and WITHOUT ROWID 23 µs (2 KB fields
// spill into overflow pages); partial indexes take 10 µs against 16 µs for full ones.
// Invariant: keys and origins compare as UTF-8 bytes. Any row that io/store/row.ts accepts can be
// stored, so columns that a peer controls are indexed by prefix only. Fields are JSON in a text
// column, because native JSON types reject some values (NUL, deep nesting) or do not round-trip
// them. Never here: versions (schema.ts), views.

/** The states queried at startup or for a CRL. Few records have them, so the index stays small. */
export const INDEXED_STATES: readonly string[] = ['pending', 'processing', 'revoked'];

/** The prefix length, in characters, by which database servers index owners, names and states. */
export const INDEXED_CHARACTERS = 64;

const IS_INDEXED_STATE = INDEXED_STATES.map((state) => `state = '${state}'`).join(' OR ');

// A dot is not declared unique: a database that was cloned into two running nodes uses dots twice,
// and that mistake must not stop every other node of the cluster when the records reach it.
export const SQLITE_TABLES: readonly string[] = [
  `CREATE TABLE records (
    kind TEXT NOT NULL,
    id TEXT NOT NULL,
    origin TEXT NOT NULL,
    seq INTEGER NOT NULL,
    owner TEXT,
    name TEXT,
    state TEXT,
    expires_ms INTEGER,
    fields TEXT NOT NULL,
    PRIMARY KEY (kind, id)
  )`,
  'CREATE TABLE meta (key TEXT PRIMARY KEY NOT NULL, value TEXT NOT NULL) WITHOUT ROWID',
  'CREATE INDEX records_by_dot ON records (origin, seq)',
  "CREATE INDEX orders_by_owner ON records (owner, id) WHERE kind = 'order'",
  `CREATE INDEX authorizations_by_owner ON records (owner, name, id)
    WHERE kind = 'authorization'`,
  `CREATE INDEX records_by_state ON records (kind, state, id) WHERE ${IS_INDEXED_STATE}`,
  `CREATE INDEX records_by_expiry ON records (kind, expires_ms, id)
    WHERE expires_ms IS NOT NULL`,
];

export const POSTGRES_TABLES: readonly string[] = [
  `CREATE TABLE records (
    kind TEXT COLLATE "C" NOT NULL,
    id TEXT COLLATE "C" NOT NULL,
    origin TEXT COLLATE "C" NOT NULL,
    seq BIGINT NOT NULL,
    owner TEXT COLLATE "C",
    name TEXT COLLATE "C",
    state TEXT COLLATE "C",
    expires_ms DOUBLE PRECISION,
    fields TEXT COLLATE "C" NOT NULL,
    PRIMARY KEY (kind, id)
  )`,
  'CREATE TABLE meta (key TEXT COLLATE "C" PRIMARY KEY, value TEXT COLLATE "C" NOT NULL)',
  'CREATE INDEX records_by_dot ON records (origin, seq)',
  `CREATE INDEX orders_by_owner ON records (left(owner, ${INDEXED_CHARACTERS}), id)
    WHERE kind = 'order'`,
  `CREATE INDEX authorizations_by_owner ON records
    (left(owner, ${INDEXED_CHARACTERS}), left(name, ${INDEXED_CHARACTERS}), id)
    WHERE kind = 'authorization'`,
  `CREATE INDEX records_by_state ON records (kind, state, id) WHERE ${IS_INDEXED_STATE}`,
  `CREATE INDEX records_by_expiry ON records (kind, expires_ms, id)
    WHERE expires_ms IS NOT NULL`,
  // JSON has characters that jsonb cannot hold; the views show U+FFFD for them.
  `CREATE FUNCTION akamu_json(fields TEXT) RETURNS jsonb LANGUAGE plpgsql IMMUTABLE AS $$
    BEGIN
      RETURN fields::jsonb;
    EXCEPTION WHEN others THEN
      BEGIN
        RETURN regexp_replace(fields, '\\\\u(0000|d[89a-f][0-9a-f]{2})', '\\\\ufffd', 'g')::jsonb;
      EXCEPTION WHEN others THEN
        RETURN NULL;
      END;
    END $$`,
];

export const BYTEWISE = 'CHARACTER SET utf8mb4 COLLATE utf8mb4_nopad_bin';

export const MARIADB_TABLES: readonly string[] = [
  `CREATE TABLE IF NOT EXISTS records (
    kind VARCHAR(64) NOT NULL,
    id VARCHAR(512) NOT NULL,
    origin VARCHAR(256) NOT NULL,
    seq BIGINT NOT NULL,
    owner LONGTEXT,
    name LONGTEXT,
    state LONGTEXT,
    expires_ms DOUBLE,
    fields LONGTEXT NOT NULL,
    PRIMARY KEY (kind, id),
    KEY records_by_dot (origin, seq),
    KEY records_by_owner (kind, owner(${INDEXED_CHARACTERS}), name(${INDEXED_CHARACTERS})),
    KEY records_by_state (kind, state(${INDEXED_CHARACTERS})),
    KEY records_by_expiry (kind, expires_ms)
  ) ENGINE = InnoDB ROW_FORMAT = DYNAMIC ${BYTEWISE}`,
  `CREATE TABLE IF NOT EXISTS meta (
    \`key\` VARCHAR(256) NOT NULL PRIMARY KEY,
    value LONGTEXT NOT NULL
  ) ENGINE = InnoDB ROW_FORMAT = DYNAMIC ${BYTEWISE}`,
];
