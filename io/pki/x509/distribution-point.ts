// Parses the two extensions that say which CRL lists a certificate: cRLDistributionPoints in the
// certificate (RFC 5280 §4.2.1.13), and issuingDistributionPoint in the CRL (§5.2.5).
// Every function throws X509Refusal or DerError.

import { GENERAL_NAME } from '../../../core/lib/names/name-types.ts';
import { contextTag, TAG } from '../der.ts';
import { DerReader, type DerValue, readChildren, readDer, readNamedBits } from '../der-reader.ts';
import { type Extension, findExtension, isTrue } from './extension-reader.ts';

export interface DistributionPoint {
  /** Its GeneralNames, or one name that is relative to the CRL's issuer. */
  readonly names: readonly DerValue[];
  /** Bit numbers of ReasonFlags; undefined means all. */
  readonly reasons: readonly number[] | undefined;
  /** Whether the CRL's issuer can differ from the certificate's. */
  readonly isIndirect: boolean;
}

export interface IssuingPoint extends DistributionPoint {
  readonly onlyLeaves: boolean;
  readonly onlyCas: boolean;
  readonly onlyAttributes: boolean;
}

export function distributionPointsOf(extensions: readonly Extension[]): DistributionPoint[] {
  const what = 'cRLDistributionPoints';
  const found = findExtension(extensions, 'crlDistributionPoints');
  const points = found ? readChildren(readDer(found.value, TAG.sequence, what), what) : [];
  return points.map(readDistributionPoint);
}

export function readDistributionPoint({ content }: DerValue): DistributionPoint {
  const what = 'cRLDistributionPoints';
  const fields = new DerReader(content, what);
  const names = readNames(fields, what);
  const reasons = readReasons(fields, 1, what);
  const isIndirect = fields.optional(contextTag(2, 'constructed'), 'cRLIssuer') !== undefined;
  return { names, reasons, isIndirect };
}

export function crlUrlsOf(extensions: readonly Extension[]): readonly string[] {
  return distributionPointsOf(extensions)
    .flatMap(({ names }) => names.filter(({ tag }) => tag === GENERAL_NAME.uri))
    .map(({ content }) => Buffer.from(content).toString('latin1'));
}

export function issuingPointOf(extensions: readonly Extension[]): IssuingPoint | undefined {
  const what = 'issuingDistributionPoint';
  const found = findExtension(extensions, what);
  if (found === undefined) return undefined;
  const fields = new DerReader(readDer(found.value, TAG.sequence, what).content, what);
  const flag = (tag: number) => isTrue(fields.optional(contextTag(tag, 'primitive'), 'a flag'));
  const point = {
    names: readNames(fields, what),
    onlyLeaves: flag(1),
    onlyCas: flag(2),
    reasons: readReasons(fields, 3, what),
    isIndirect: flag(4),
    onlyAttributes: flag(5),
  };
  fields.end();
  return point;
}

function readNames(fields: DerReader, what: string): readonly DerValue[] {
  // A point's name and its `fullName` have the same tag.
  const first = contextTag(0, 'constructed');
  const name = fields.optional(first, 'its name');
  const choices = name ? readChildren(name, what) : [];
  return choices.flatMap((choice) => (choice.tag === first ? readChildren(choice, what) : choice));
}

function readReasons(fields: DerReader, tag: number, what: string): number[] | undefined {
  const flags = fields.optional(contextTag(tag, 'primitive'), 'its reasons');
  return flags && readNamedBits(flags, `the reasons in ${what}`);
}
