// The types that describe a setting of akamu.toml: its shape, default, scope and documentation.
// Invariant: a section's type is inferred from its table (`Values`), so a setting is declared once.
// Never here: individual settings, or checking values (server/config/check.ts).

import type { FormatName } from './format.ts';
import type { Restriction } from './restriction.ts';

export interface Common {
  /** The text that the example file shows above the setting. */
  readonly doc: string;
  /** What goes wrong with a bad value, where that is not obvious. */
  readonly breaks?: string;
  /** What other sections or programs call this setting. The error for that key points here. */
  readonly knownAs?: string;
  /** A change takes effect without a restart. In a section, this covers all its settings. */
  readonly reloadable?: true;
}

/**
 * `cluster` if a difference between nodes would change what clients get, or which rules apply to
 * them. Nodes compare those settings and report drift.
 */
export type Scope = 'cluster' | 'node';

/** Where a value comes from when the file has none. Exactly one of the four is given. */
type Presence<T> = {
  readonly default?: T;
  /** Describes a default that depends on other settings, which `Settings.complete` computes. */
  readonly derived?: string;
  readonly required?: true;
  readonly optional?: true;
  /** Shown in the example file when there is no default; always a valid value. */
  readonly example?: T;
} & (
  | { default: T }
  | ({ example: T } & ({ derived: string } | { required: true } | { optional: true }))
);

interface TextShape {
  readonly type: 'text';
  readonly format: FormatName;
  /** For a path that is not just read: the server owns `state`, and only writes `output`. */
  readonly use?: 'state' | 'output';
}
interface IntegerShape {
  readonly type: 'integer';
  readonly unit: 'seconds' | 'days' | 'years' | 'bytes' | 'port' | 'count';
  readonly min: number;
  readonly max: number;
}
interface FlagShape {
  readonly type: 'flag';
}
interface ChoiceShape {
  readonly type: 'choice';
  readonly values: readonly string[];
}
interface TextsShape {
  readonly type: 'texts';
  readonly format: FormatName;
  readonly min: number;
  readonly max: number;
  /** A list of one may be written as a plain string. */
  readonly orSingle?: true;
}
interface ChoicesShape {
  readonly type: 'choices';
  readonly values: readonly string[];
  readonly min: number;
}
interface TextMapShape {
  readonly type: 'text-map';
  readonly nameFormat: FormatName;
  readonly format: FormatName;
  readonly max: number;
  /** An entry may also be a list of up to this many texts, in any order. */
  readonly maxListed?: number;
}

/** A table of settings. If absent, it is undefined when optional and all defaults otherwise. */
interface SectionShape extends Common {
  readonly type: 'section';
  readonly keys: SettingTable;
  readonly optional?: true;
}
/** An array of tables. With `min: 1`, a file that has none gets one with all defaults. */
interface SectionsShape extends Common {
  readonly type: 'sections';
  readonly keys: SettingTable;
  readonly min: 0 | 1;
  readonly max: number;
}
/** Tables under names the operator chooses. */
interface SectionMapShape extends Common {
  readonly type: 'section-map';
  readonly keys: SettingTable;
  readonly nameFormat: FormatName;
  readonly exampleName: string;
  readonly max: number;
  /** Each table offers something, so deleting a whole one lifts no restriction. */
  readonly onlyPermits?: true;
}

interface LeafCommon<T> extends Common {
  readonly scope: Scope;
  /**
   * A reload fails if deleting the line would permit more. To confirm that, the file states the
   * default, or `false` for an optional setting.
   */
  readonly restricts?: Restriction<T>;
}

type LeafOf<Shape, T> = Shape & LeafCommon<T> & Presence<T>;

export type Leaf =
  | LeafOf<TextShape | ChoiceShape, string>
  | LeafOf<IntegerShape, number>
  | LeafOf<FlagShape, boolean>
  | LeafOf<TextsShape | ChoicesShape, readonly string[]>
  | LeafOf<TextMapShape, Readonly<Record<string, string>>>;
export type Section = SectionShape | SectionsShape | SectionMapShape;
export type Setting = Leaf | Section;
export type SettingTable = Readonly<Record<string, Setting>>;
export type LeafValue = NonNullable<Leaf['default']>;
/** A section's values by field name, for code that walks the schema. */
export type Fields = Readonly<Record<string, unknown>>;

/** The values that a table of settings yields, by field name. */
export type Values<Table> = {
  readonly [Key in keyof Table & string as FieldName<Key>]:
    | Value<Table[Key]>
    | (Table[Key] extends { optional: true } ? undefined : never);
};

type Value<S> = S extends { type: Setting['type'] } ? ValueByType<Element<S>>[S['type']] : never;

/** A section's fields, one of a setting's choices, or a list in a text map. */
type Element<S> = S extends { keys: infer Table }
  ? Values<Table>
  : S extends { values: readonly (infer Choice)[] }
    ? Choice
    : S extends { maxListed: number }
      ? readonly string[]
      : never;

interface ValueByType<T> {
  text: string;
  integer: number;
  flag: boolean;
  choice: T;
  texts: readonly string[];
  choices: readonly T[];
  'text-map': ReadonlyMap<string, string | T>;
  section: T;
  sections: readonly T[];
  'section-map': ReadonlyMap<string, T>;
}

type FieldName<Key extends string> = Key extends `${infer Head}_${infer Tail}`
  ? `${Head}${Capitalize<FieldName<Tail>>}`
  : Key;

/** `order_expiry_secs` is `orderExpirySecs` in the program. */
export function fieldName(key: string): string {
  return key.replace(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());
}

/** A list as shown and sent: a lone item is a plain string if allowed. */
export function asWritten(setting: Leaf, value: unknown): unknown {
  const isSingle = 'orSingle' in setting && Array.isArray(value) && value.length === 1;
  return isSingle ? value[0] : value;
}

export function isSection(setting: Setting): setting is Section {
  return (
    setting.type === 'section' || setting.type === 'sections' || setting.type === 'section-map'
  );
}
