// Reports CA files that have changed under a running node, which reads them only at its start.
// Invariant: a file is read again only once it has changed, since decrypting a key is slow.

import { equalBytes } from '../../../core/lib/bytes.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { CaFiles } from '../../ca/files/ca-files.ts';
import { openKey } from '../../ca/files/read.ts';
import { certificatesOf } from '../../ca/history/derive.ts';
import type { KeyHistory } from '../../ca/history/key-history.ts';
import { type Check, check, type Finding } from '../../health/check.ts';
import { versionOf } from './next-keys.ts';
import { previewFiles } from './preview.ts';
import type { CaConfig } from './settings/cas.ts';

type Code = 'ca-files-unusable' | 'ca-files-changed';

/** The files as a start would find them, or why it would fail. */
type Reading = CaFiles | string;

/** By CA ID. */
type Readings = Map<string, { readonly version: string; readonly reading: Reading }>;

export function caFilesCheck(): Check {
  const readings: Readings = new Map();
  return check<Code>({
    finds: {
      'ca-files-unusable': {
        severity: 'warning',
        scope: 'node',
        canBeTransient: true,
        doc: "A CA's files were damaged or removed. The node still runs, but could not start again.",
      },
      'ca-files-changed': {
        severity: 'warning',
        scope: 'node',
        canBeTransient: true,
        doc: "A CA's files have changed since the node started.",
      },
    },
    isCostly: true,
    run: ({ config, authorities, self, nowMs }) =>
      config.ca.flatMap((ca): Finding<Code>[] => {
        const history = authorities.get(ca.id)?.history;
        if (history === undefined) return [];
        const reading = currentReading(readings, ca, nowMs);
        const about = { subject: ca.id, ca: ca.id };
        if (typeof reading === 'string') {
          const message = `Node ${self.name} could not start again with the files of CA "${ca.id}"`;
          const fix = 'restore them from a backup or another node, before this one stops';
          return [{ ...about, code: 'ca-files-unusable', message, details: [reading], fix }];
        }
        if (isKnown(reading, history)) return [];
        const message = `The files of CA "${ca.id}" on ${self.name} have changed since the node started`;
        const fix = 'put the previous files back, or check the new ones and restart the node';
        return [
          { ...about, code: 'ca-files-changed', message, fix, command: 'akamu config check' },
        ];
      }),
  });
}

function currentReading(readings: Readings, ca: CaConfig, nowMs: number): Reading {
  const files = [ca.keyFile, ca.certFile, ca.rootCertFile].filter((file) => !isTokenUri(file));
  const version = files.map(versionOf).join();
  const last = readings.get(ca.id);
  const reading = last?.version === version ? last.reading : read(ca, nowMs);
  readings.set(ca.id, { version, reading });
  return reading;
}

function read(ca: CaConfig, nowMs: number): Reading {
  try {
    const key = isTokenUri(ca.keyFile) ? 'locked' : openKey('key_file', ca.keyFile, ca);
    return previewFiles(ca, key, nowMs) ?? `${ca.certFile} and its key are missing`;
  } catch (error) {
    if (error instanceof OperatorError) return error.message;
    throw error;
  }
}

/** A command may have written what it also sent to the node, as `ca renew` does with a new root. */
function isKnown(files: CaFiles, { certificates, crls, loaded }: KeyHistory): boolean {
  const known = [...certificates, ...contentsOf(loaded), ...[...crls.values()].flat()];
  return contentsOf(files).every(({ der }) => known.some((each) => equalBytes(each.der, der)));
}

function contentsOf(files: CaFiles): readonly { readonly der: Uint8Array }[] {
  return [...certificatesOf(files), ...(files.crls ?? []).map((der) => ({ der }))];
}
