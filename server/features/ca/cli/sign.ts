// `akamu ca sign`, which signs a subordinate CA with the root key, and `akamu ca mark-replaced`.
// Invariant: the root key signs only after the server's checks and the plan, and the certificate is
// handed out only once the server has recorded it.

import { errorMessage } from '../../../../core/lib/errors.ts';
import { explainError, explanationText, withAdvice } from '../../../../core/lib/explanation.ts';
import { FileError, readFileBytes } from '../../../../io/files/operator-file.ts';
import { replaceFiles } from '../../../../io/files/replace.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { explainReading } from '../../../../io/pki/x509/refusal.ts';
import { summarize } from '../../../../io/pki/x509/summary.ts';
import { formatDate, quote } from '../../../../io/printable.ts';
import { CSR_LABEL } from '../../../ca/changes/external-parent.ts';
import { beginCeremony, type Ceremony, signed } from '../../../ca/changes/renewal.ts';
import { planSubordinate, signerChain } from '../../../ca/changes/subordinate.ts';
import { CaError } from '../../../ca/config.ts';
import { keyHash } from '../../../ca/history/derive.ts';
import { callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { messageText } from '../../../cli/layout.ts';
import {
  outputPath,
  requireFittingName,
  requireNotCaFile,
  requireNotKeyFile,
  requirePrinted,
  requireWritable,
} from '../../../cli/output-file.ts';
import { daysOption, formatDetails } from '../../../cli/search-results.ts';
import { findServer, show, warnIfGiven } from '../../../cli/server-command.ts';
import { checkFormat } from '../../../config/setting/format.ts';
import { MAX_CONSTRAINTS } from '../settings/cas.ts';
import { readRequest, type SubordinateRequest } from '../subordinates/request.ts';
import {
  findSubordinate,
  limitsOf,
  permittedText,
  type SubordinateDetails,
  successionOf,
} from '../subordinates/succession.ts';
import { approve } from './plan.ts';
import { withRootKey } from './renewal.ts';
import { type CaSession, openSession, requireServer, selectCa } from './session.ts';
import { chooseCa } from './show.ts';
import { signingPlan } from './sign-plan.ts';

const MAX_DAYS = 36_500;
const MAX_PATH_LENGTH = 10;

interface SignedSubordinate extends Omit<SubordinateDetails, 'state'> {
  readonly ca: string;
  readonly chainPem: string;
  readonly warnings: readonly string[];
}

export async function signSubordinate(values: OptionValues, context: Context): Promise<void> {
  const days = daysOption(values, 'days', { min: 1, max: MAX_DAYS });
  const pathLength = pathLengthOption(values);
  const names = namesOption(values);
  const file = textOption(values, 'CSR')!;
  const request = readRequest(readFileBytes(file));
  if (!request.ok) {
    const explanation = withAdvice(explainReading(request), {
      fix: 'create a new CSR on the subordinate CA',
    });
    throw new FileError(file, explanation.problem, explanation);
  }
  const out = outputPath(values, context);
  const selected = await selectCa(values, context);
  if (out !== undefined) {
    requireFittingName(out);
    requireNotCaFile(out, selected.config);
    requireNotKeyFile(out);
    requireWritable(out, values);
  }

  const session = await openSession(selected);
  const { ca, history, caContext } = session;
  requireServer(session, 'recording a subordinate CA');
  const succession = await checkOnServer(session, request.value);
  const ceremony = await withRootKey(session, (access, at) => beginCeremony(access, history, at));
  const permittedNames = names ?? inheritedNames(ca.nameConstraints, ceremony);
  if (permittedNames.length === 0)
    warnIfGiven(values, context, ['any-uri'], 'the new CA has no name constraints');
  const allowsAnyUri = values.has('any-uri');
  const terms = { ...request.value, days, pathLength, permittedNames, allowsAnyUri };
  const plan = planSubordinate(ceremony, ca, caContext, terms);
  const { steps, risks } = signingPlan(ceremony, terms, plan, succession);
  if (!(await approve(session, { steps, risks }))) return;

  const certificate = signed(plan, ceremony.root);
  const pem = toPem('CERTIFICATE', certificate.der);
  const parents = signerChain(ceremony).map(({ der }) => toPem('CERTIFICATE', der));
  const chainPem = pem + parents.join('');
  const details = { ...summarize(certificate.der)!, ...limitsOf(certificate) };
  const subordinate = {
    ca: ca.id,
    ...details,
    pem,
    chainPem,
    warnings: risks.map(explanationText),
  };
  await recordOnServer(session, subordinate);
  await deliver(session, subordinate, out);
}

/** It changes only whether Akamu warns of an expiry, so it needs no root key. */
export async function markReplaced(values: OptionValues, context: Context): Promise<void> {
  const replacedBy = textOption(values, 'by');
  if (!replacedBy) throw new UsageError('--by needs the serial number of the new CA, or "none"');
  const server = await findServer(values, context);
  const { items } = await callRoute(server, 'GET /admin/ca', {}, 'items');
  const { id } = chooseCa(items, textOption(values, 'ca'));
  const input = { ca: id, serial: textOption(values, 'SERIAL')!, replacedBy };
  const marked = await callRoute(server, 'PUT /admin/ca/{ca}/subordinates/{serial}', input);
  show(values, context, marked, ({ serial, successor }) => {
    const state =
      successor === null
        ? 'is not replaced'
        : `is replaced by ${successor}, so Akamu no longer warns of its expiry`;
    return messageText(`the subordinate CA ${serial} ${state}`, context.widths?.print);
  });
}

/** The setting's, or else the root's, because some clients ignore the constraints in a root. */
function inheritedNames(configured: readonly string[] | undefined, ceremony: Ceremony) {
  const lists = [
    configured,
    ...signerChain(ceremony).map((each) => limitsOf(each).nameConstraints),
  ];
  // In a certificate, an empty domain permits every host.
  const names = lists.find((list) => list?.length && !list.includes(''));
  if (names !== undefined) return names;
  throw new UsageError({
    problem: "without name constraints, the new CA could certify any name, even this server's",
    fix: 'pass --name-constraints with its domains and networks, or with "none"',
  });
}

async function checkOnServer(
  { config, ca, history: { subordinates }, values, caContext: { nowMs } }: CaSession,
  request: SubordinateRequest & { readonly der: Uint8Array },
) {
  const replaces = textOption(values, 'replaces');
  const input = { ca: ca.id, csr: toPem(CSR_LABEL, request.der), replaces };
  const { subject } = await callRoute(config, 'POST /admin/ca/{ca}/subordinates/preview', input);
  const identity = { subject, key: keyHash(request) };
  const named = replaces === undefined ? undefined : findSubordinate(subordinates, replaces, ca.id);
  if (named?.ok === false) throw new CaError({ problem: named.error, fix: named.fix });
  return { ...identity, ...successionOf(subordinates, identity, named?.value, nowMs) };
}

/** The server may have stored the record even though the request failed. */
async function recordOnServer(
  { config, values }: CaSession,
  { ca, serial, pem }: SignedSubordinate,
): Promise<void> {
  const input = { ca, pem, replaces: textOption(values, 'replaces') };
  try {
    await callRoute(config, 'POST /admin/ca/{ca}/subordinates', input, 'changed');
  } catch (error) {
    throw new CaError(
      {
        problem: `${errorMessage(error)}. The certificate ${serial} was discarded`,
        fix: 'if akamu ca show lists it anyway, signing this CSR again replaces it',
      },
      { cause: error },
    );
  }
}

async function deliver(
  { values, context }: CaSession,
  subordinate: SignedSubordinate,
  out: string | undefined,
): Promise<void> {
  const { ca, serial, chainPem } = subordinate;
  const advice = {
    fix: `the certificate ${serial} was recorded, so get it with`,
    command: `akamu ca show --ca ${ca} --json`,
  };
  if (out !== undefined) {
    try {
      replaceFiles({ path: out, content: chainPem });
    } catch (error) {
      throw new CaError(withAdvice(explainError(error), advice), { cause: error });
    }
  }
  show(values, context, subordinate, (shown) => summaryText(shown, out), context.stderr);
  if (out !== undefined) return;
  if (!values.has('json')) context.print(chainPem);
  await requirePrinted(context, advice);
}

function summaryText(details: SignedSubordinate, out: string | undefined): string {
  return formatDetails([
    ['subject', details.subject],
    ['serial', details.serial],
    ['expires', formatDate(details.notAfterMs)],
    ['names', permittedText(details)],
    ['path length', String(details.pathLength)],
    ['certificate', out ?? null],
  ]);
}

function pathLengthOption(values: OptionValues): number {
  const text = textOption(values, 'path-length') ?? '0';
  if (/^\d+$/.test(text) && Number(text) <= MAX_PATH_LENGTH) return Number(text);
  throw new UsageError(`--path-length must be a whole number from 0 to ${MAX_PATH_LENGTH}`);
}

/** An empty value is an error, because it is more likely an unset variable than "no limit". */
function namesOption(values: OptionValues): readonly string[] | undefined {
  const text = textOption(values, 'name-constraints')?.trim().toLowerCase();
  if (text === undefined) return undefined;
  if (text === 'none') return [];
  const names = [...new Set(text.split(/[\s,;]+/).filter((name) => name !== ''))];
  if (names.length === 0) throw new UsageError('--name-constraints needs a list, or "none"');
  if (names.length > MAX_CONSTRAINTS) {
    throw new UsageError({
      problem: `--name-constraints takes at most ${MAX_CONSTRAINTS} entries`,
      fix: 'list parent domains',
    });
  }
  for (const name of names) {
    const error = checkFormat('name-or-network', name);
    if (error === undefined) continue;
    const fix = /:\/\/|@/.test(name) ? 'give only its domain' : error.fix;
    throw new UsageError({ problem: `--name-constraints: ${quote(name)} ${error.message}`, fix });
  }
  return names;
}
