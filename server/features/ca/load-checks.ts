// Reports what goes wrong when a node loads its CAs, for as long as it lasts: changes that it cannot
// apply, keys that do not open, profiles that it cannot offer, and the warnings of a start.
// Never here: expiry and revocation (checks.ts).

import { activeIssuer } from '../../../core/features/ca/rollover.ts';
import { type Check, type CheckContext, check, type Finding } from '../../health/check.ts';
import { failureFindings } from '../../health/failures.ts';
import { caFilesCheck } from './files-check.ts';
import { issuingFrom } from './issuers.ts';
import { unavailableProfiles } from './profiles.ts';
import { type FlawCode, startWarnings } from './start-warnings.ts';

interface Judged {
  /** The config and the CAs that were judged. */
  readonly inputs: readonly object[];
  readonly atMs: number;
  readonly warnings: ReturnType<typeof startWarnings>;
}

/** Judging the chains would be most of an idle node's checks, and time alone rarely changes them. */
const REJUDGE_MS = 600_000;

const reload = check({
  finds: {
    'ca-reload-failing': {
      severity: 'error',
      scope: 'node',
      canBeTransient: true,
      doc: 'This node cannot apply changes to a CA, and may issue with a replaced or revoked key.',
    },
    'ca-key-unreadable': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'The node cannot read or decrypt a key in `next_key_files`.',
    },
  },
  run: ({ caWatch, engine, self }) => [
    // An outage of the database has its own finding.
    ...failureFindings('ca-reload-failing', engine.isDatabaseDown ? [] : [caWatch], self.name),
    ...failureFindings('ca-key-unreadable', [caWatch.source.nextKeys], self.name),
  ],
});

const profiles = check({
  finds: {
    'profile-unavailable': {
      severity: 'error',
      scope: 'node',
      doc: 'A profile is not offered, because its CA is not loaded or does not allow its `eku`.',
    },
  },
  run: ({ config, authorities, nowMs }) =>
    unavailableProfiles(config, issuingFrom(authorities, nowMs)).map(({ profile, reason, fix }) => {
      const message = `The profile "${profile}" is not offered, because ${reason}`;
      return { code: 'profile-unavailable', subject: profile, message, fix };
    }),
});

function flawCheck(): Check {
  let judged: Judged | undefined;
  return check<FlawCode>({
    finds: {
      'ca-rejected': {
        severity: 'error',
        scope: 'node',
        doc: "Clients reject a CA's chain, or the TLS certificate that the CA signs for this node. See [imported chains](company-root.md#imported-chains).",
      },
      'ca-misconfigured': {
        severity: 'warning',
        scope: 'node',
        doc: 'Two CAs have the same name, a key file is not encrypted although a password is configured, or a CRL in `cert_file` is unusable.',
      },
      'ca-imperfect': {
        severity: 'advice',
        scope: 'node',
        doc: "A CA's certificates do not suit every client or purpose, or do not match its settings. `akamu config check` shows where.",
      },
    },
    run: (context) => {
      judged = judge(context, judged);
      return judged.warnings.flatMap((warning): Finding<FlawCode>[] => {
        const { finding: code, id, setting, message, fields = {}, fix, advice = { fix } } = warning;
        if (code === undefined) return [];
        const { reason, file, other } = fields;
        const details = [reason, file, other && `The other CA is "${other}".`];
        return [
          {
            code,
            subject: `${id}/${setting}/${message}`,
            message: `CA "${id}": ${message}`,
            details: details.filter((each) => each !== undefined),
            ...advice,
            ca: id,
            page: `/cas/${id}`,
          },
        ];
      });
    },
  });
}

export function caLoadChecks(): readonly Check[] {
  return [reload, profiles, flawCheck(), caFilesCheck()];
}

/** Warnings are judged again at every run, so that each ends as soon as its cause does. */
function judge({ config, authorities, nowMs }: CheckContext, last: Judged | undefined): Judged {
  const inputs = [
    config,
    ...[...authorities.values()].flatMap((ca) => [ca, activeIssuer(ca, nowMs)]),
  ];
  const isSame =
    last?.inputs.length === inputs.length && last.inputs.every((each, at) => each === inputs[at]);
  if (isSame && last.warnings.length === 0 && Math.abs(nowMs - last.atMs) < REJUDGE_MS) return last;
  return { inputs, atMs: nowMs, warnings: startWarnings(config, authorities, nowMs) };
}
