// The table in which operators find records by what is no column of theirs (core/object/search-terms.ts
// says what that is), and the statements that fill it from records written before there was one.
// Invariant: keys fit every database; what is there already may be filled in again.
// Never here: which term is looked for (server/records).

import { MAX_TERM_LENGTH, TERMS } from '../../../core/object/search-terms.ts';
import { KEY_LIMITS } from '../row.ts';
import type { Dialect } from './views.ts';

/** The names of a certificate that are filled in, as many as an order may have. */
const MAX_NAMES = 100;

const TABLES: { readonly [D in Dialect]: string } = {
  sqlite: `CREATE TABLE search_terms (
    term TEXT NOT NULL,
    at_ms INTEGER NOT NULL,
    id TEXT NOT NULL,
    PRIMARY KEY (term, at_ms, id)
  ) WITHOUT ROWID`,
  postgres: `CREATE TABLE IF NOT EXISTS search_terms (
    term TEXT COLLATE "C" NOT NULL,
    at_ms BIGINT NOT NULL,
    id TEXT COLLATE "C" NOT NULL,
    PRIMARY KEY (term, at_ms, id)
  )`,
  mariadb: `CREATE TABLE IF NOT EXISTS search_terms (
    term VARCHAR(${MAX_TERM_LENGTH}) NOT NULL,
    at_ms BIGINT NOT NULL,
    id VARCHAR(${KEY_LIMITS.idBytes}) NOT NULL,
    PRIMARY KEY (term, at_ms, id)
  ) ENGINE = InnoDB ROW_FORMAT = DYNAMIC CHARACTER SET utf8mb4 COLLATE utf8mb4_nopad_bin`,
};

/** How a dialect reads the fields, and the beginning and the end of what adds rows. */
interface Words {
  readonly insert: string;
  readonly ignore: string;
  text(path: string): string;
  number(path: string): string;
  /** Rows of a name each, of certificates. */
  readonly names: { readonly value: string; readonly from: string };
  /** Rows of a contact each, of accounts. */
  readonly contacts: { readonly value: string; readonly from: string };
}

const NUMBERS = `(WITH RECURSIVE count (i) AS
    (SELECT 1 UNION ALL SELECT i + 1 FROM count WHERE i < ${MAX_NAMES}) SELECT i FROM count) n`;

/** A time. Peers can have sent anything else, which must not keep a node from starting. */
const DIGITS = '^[0-9]{1,16}$';

const WORDS: { readonly [D in Dialect]: Words } = {
  sqlite: {
    insert: 'INSERT OR IGNORE INTO',
    ignore: '',
    text: (path) => `json_extract(fields, '$.${path}')`,
    number: (path) => `json_extract(fields, '$.${path}')`,
    names: {
      value: `json_extract(one.value, '$.value')`,
      from: `records, json_each(fields, '$.made.value.identifiers') one`,
    },
    contacts: { value: 'one.value', from: `records, json_each(fields, '$.contact.value') one` },
  },
  postgres: {
    insert: 'INSERT INTO',
    ignore: 'ON CONFLICT DO NOTHING',
    text: (path) => `(akamu_json(fields) #>> '{${path.replaceAll('.', ',')}}')`,
    number: (path) => {
      const text = `akamu_json(fields) #>> '{${path.replaceAll('.', ',')}}'`;
      return `substring(${text} from '${DIGITS}')::numeric`;
    },
    names: {
      value: `split_part(name, ',', i)`,
      from: `records JOIN ${NUMBERS} ON i <= 1 + length(name) - length(replace(name, ',', ''))`,
    },
    contacts: {
      value: 'one.value',
      from: `records CROSS JOIN LATERAL jsonb_array_elements_text(CASE
        WHEN jsonb_typeof(akamu_json(fields) #> '{contact,value}') = 'array'
        THEN akamu_json(fields) #> '{contact,value}' ELSE '[]' END) AS one (value)`,
    },
  },
  mariadb: {
    insert: 'INSERT IGNORE INTO',
    ignore: '',
    text: (path) => `JSON_VALUE(fields, '$.${path}')`,
    number: (path) => {
      const text = `JSON_VALUE(fields, '$.${path}')`;
      return `CAST(NULLIF(REGEXP_SUBSTR(${text}, '${DIGITS}'), '') AS DOUBLE)`;
    },
    names: {
      value: `SUBSTRING_INDEX(SUBSTRING_INDEX(name, ',', i), ',', -1)`,
      from: `records JOIN ${NUMBERS} ON i <= 1 + length(name) - length(replace(name, ',', ''))`,
    },
    contacts: {
      value: `JSON_VALUE(fields, CONCAT('$.contact.value[', i - 1, ']'))`,
      from: `records JOIN ${NUMBERS} ON i <= JSON_LENGTH(fields, '$.contact.value')`,
    },
  },
};

/** Longer than failures are counted. */
const FAILURES_KEPT_MS = 90 * 86_400_000;

/**
 * What goes when failures are written: older ones of the same terms. Clients can fail as often as they
 * like, and their records, unlike these rows, are removed after days.
 */
export function outdatedBy(
  terms: readonly (string | number | null)[],
  nowMs: number = Date.now(),
): { readonly terms: readonly string[]; readonly beforeMs: number } {
  const failed = terms.filter((cell): cell is string => {
    return typeof cell === 'string' && cell.startsWith(TERMS.failed);
  });
  return { terms: [...new Set(failed)], beforeMs: nowMs - FAILURES_KEPT_MS };
}

/** The table, with the terms of what is there. */
export function searchTerms(dialect: Dialect): readonly string[] {
  const { insert, ignore, text, number, names, contacts } = WORDS[dialect];
  const createdMs = number('made.value.createdMs');
  const rows: readonly (readonly [term: string, at: string, from: string, kind: string])[] = [
    [join(dialect, TERMS.name, `lower(${names.value})`), 'expires_ms', names.from, 'certificate'],
    [join(dialect, TERMS.account, 'owner'), 'expires_ms', 'records', 'certificate'],
    [join(dialect, TERMS.key, text('made.value.spkiHash')), 'expires_ms', 'records', 'certificate'],
    [`'${TERMS.ends}'`, 'expires_ms', 'records', 'certificate'],
    [`'${TERMS.issued}'`, number('made.value.notBeforeMs'), 'records', 'certificate'],
    [
      `CASE WHEN state = 'revoked' THEN '${TERMS.revoked}' END`,
      'expires_ms',
      'records',
      'certificate',
    ],
    [`'${TERMS.opened}'`, createdMs, 'records', 'account'],
    [join(dialect, TERMS.thumbprint, 'name'), createdMs, 'records', 'account'],
    [join(dialect, TERMS.contact, `lower(${contacts.value})`), createdMs, contacts.from, 'account'],
  ];
  return [
    TABLES[dialect],
    // Sorted, so that a large table is written from its beginning to its end.
    ...rows.map(
      ([term, at, from, kind]) => `${insert} search_terms
  SELECT term, at_ms, id FROM
    (SELECT ${term} AS term, ${at} AS at_ms, records.id FROM ${from} WHERE kind = '${kind}') found
  WHERE term IS NOT NULL AND at_ms BETWEEN 0 AND ${Number.MAX_SAFE_INTEGER} ORDER BY term, at_ms, id ${ignore}`,
    ),
  ];
}

function join(dialect: Dialect, field: string, value: string): string {
  const whole = dialect === 'mariadb' ? `CONCAT('${field}', ${value})` : `'${field}' || ${value}`;
  return `substr(${whole}, 1, ${MAX_TERM_LENGTH})`;
}
