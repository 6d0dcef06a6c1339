// `akamu ca sign`: signs a subordinate CA with the root key.
// Invariant: the root key signs only after the server's checks and the plan, and the certificate is
// handed out only once the server has recorded it.

import { errorMessage } from '../../../../core/lib/errors.ts';
import { FileError, readFileBytes } from '../../../../io/files/operator-file.ts';
import { replaceFiles } from '../../../../io/files/replace.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { type CertificatePlan, formatSubject } from '../../../../io/pki/x509/certificate.ts';
import { summarize } from '../../../../io/pki/x509/summary.ts';
import { formatDate, quote } from '../../../../io/printable.ts';
import { callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { requireFittingName, requirePrinted, requireWritable } from '../../../cli/output-file.ts';
import { formatDetails } from '../../../cli/search-results.ts';
import { show } from '../../../cli/server-command.ts';
import { checkFormat } from '../../../config/setting/format.ts';
import { leadsToOldRoot } from '../authority/chain/chain.ts';
import { chainLimits } from '../authority/chain/limits.ts';
import { CSR_LABEL } from '../authority/changes/external-parent.ts';
import { beginCeremony, type Ceremony, signed } from '../authority/changes/renewal.ts';
import {
  hasCrlUrl,
  planSubordinate,
  type SubordinateTerms,
  signerChain,
} from '../authority/changes/subordinate.ts';
import { CaError } from '../authority/config.ts';
import { MAX_CONSTRAINTS } from '../settings/cas.ts';
import { limitsOf, permittedText, type SubordinateDetails } from '../subordinates/queries.ts';
import { readRequest } from '../subordinates/request.ts';
import { approve, type Plan } from './plan.ts';
import { withRootKey } from './renewal.ts';
import { type CaSession, openSession, selectCa } from './session.ts';

const MAX_DAYS = 36_500;
const MAX_PATH_LENGTH = 10;

interface SignedSubordinate extends Omit<SubordinateDetails, 'state'> {
  readonly ca: string;
  readonly chainPem: string;
}

export async function signSubordinate(values: OptionValues, context: Context): Promise<void> {
  const days = numberOption(values, 'days', 1, MAX_DAYS);
  const pathLength = numberOption(values, 'path-length', 0, MAX_PATH_LENGTH) ?? 0;
  const names = namesOption(values);
  const file = textOption(values, 'CSR')!;
  const request = readRequest(readFileBytes(file));
  if (!request.ok)
    throw new FileError(file, request.reason, 'create a new CSR on the subordinate CA');
  const out = textOption(values, 'out');
  if (out !== undefined) {
    requireFittingName(out);
    requireWritable(out, values);
  }

  const session = await openSession(await selectCa(values, context));
  const { config, ca, history, caContext } = session;
  if (session.later === undefined) {
    throw new CaError('recording a subordinate CA needs a running server; start it first');
  }
  const preview = { ca: ca.id, csr: toPem(CSR_LABEL, request.value.der) };
  const { subject } = await callRoute(config, 'POST /admin/ca/{ca}/subordinates/preview', preview);
  const ceremony = await withRootKey(session, (access, at) => beginCeremony(access, history, at));
  const permittedNames = names ?? ca.nameConstraints ?? [];
  const terms = { ...request.value, days, pathLength, permittedNames };
  const plan = planSubordinate(ceremony, ca, caContext, terms);
  if (!(await approve(session, planOf(session, ceremony, subject, terms, plan)))) return;

  const certificate = signed(plan, ceremony.root);
  const pem = toPem('CERTIFICATE', certificate.der);
  const parents = signerChain(ceremony).map(({ der }) => toPem('CERTIFICATE', der));
  const chainPem = pem + parents.join('');
  const details = { ...summarize(certificate.der)!, ...limitsOf(certificate) };
  const subordinate = { ca: ca.id, ...details, pem, chainPem };
  await recordOnServer(session, subordinate);
  await deliver(session, subordinate, out);
}

/** The server may have stored the record even though the request failed. */
async function recordOnServer(
  { config }: CaSession,
  { ca, serial, pem }: SignedSubordinate,
): Promise<void> {
  try {
    await callRoute(config, 'POST /admin/ca/{ca}/subordinates', { ca, pem }, 'changed');
  } catch (error) {
    throw new CaError(
      `${errorMessage(error)}. The certificate ${serial} was discarded; if akamu ca show lists it ` +
        'anyway, signing again replaces it',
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
  const fix = `the certificate ${serial} was recorded, so get it with: akamu ca show --ca ${ca} --json`;
  if (out !== undefined) {
    try {
      replaceFiles({ path: out, content: chainPem });
    } catch (error) {
      throw new CaError(`${errorMessage(error)}; ${fix}`, { cause: error });
    }
  }
  show(values, context, subordinate, (shown) => summaryText(shown, out), context.stderr);
  if (out !== undefined) return;
  if (!values.has('json')) context.print(chainPem);
  await requirePrinted(context, fix);
}

function planOf(
  { history, caContext: { nowMs } }: CaSession,
  ceremony: Ceremony,
  subject: string,
  { pathLength, permittedNames }: SubordinateTerms,
  plan: CertificatePlan,
): Plan {
  const root = formatSubject(ceremony.root.certificate);
  const replaced = history.subordinates.filter(({ record, state }) => {
    return record.subject === subject && state(nowMs) === 'valid';
  });
  const steps = [
    `sign the subordinate CA "${subject}" with ${root}, valid until ${formatDate(plan.notAfterMs)}`,
    pathLength === 0 ? 'let it sign no further CAs' : `give it the path length ${pathLength}`,
    ...(permittedNames.length > 0 ? [`limit it to ${permittedNames.join(', ')}`] : []),
    ...replaced.map(
      ({ record }) => `replace ${record.serial}, which keeps working until it expires`,
    ),
    'record it on every node',
  ];
  const risks = [
    permittedNames.length === 0 &&
      "without name constraints, it can certify any name that the root can, even this server's; limit it with --name-constraints",
    !hasCrlUrl(plan) &&
      'it names no CRL, so clients will not find its revocation by themselves; see crl_url in docs/revocation.md',
    leadsToOldRoot(ceremony.files) && `clients that do not trust ${root} yet will reject it`,
    !chainLimits(signerChain(ceremony)).hasFreeSubject &&
      'the root constrains subjects, which Akamu does not check; verify the chain before you use it',
  ];
  return { steps, risks: risks.filter((risk) => risk !== false) };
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

function numberOption(values: OptionValues, name: string, min: number, max: number) {
  const text = textOption(values, name);
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && min <= Number(text) && Number(text) <= max) return Number(text);
  throw new UsageError(`--${name} must be a whole number from ${min} to ${max}`);
}

/** An empty value is an error, because it is more likely an unset variable than "no limit". */
function namesOption(values: OptionValues): readonly string[] | undefined {
  const text = textOption(values, 'name-constraints')?.trim().toLowerCase();
  if (text === undefined) return undefined;
  if (text === 'none') return [];
  const names = [...new Set(text.split(/[\s,;]+/).filter((name) => name !== ''))];
  if (names.length === 0) throw new UsageError('--name-constraints needs a list, or "none"');
  if (names.length > MAX_CONSTRAINTS) {
    throw new UsageError(
      `--name-constraints takes at most ${MAX_CONSTRAINTS} entries; list parent domains`,
    );
  }
  for (const name of names) {
    const error = checkFormat('name-or-network', name);
    if (error === undefined) continue;
    const fix = /:\/\/|@/.test(name) ? 'give only its domain' : error.fix;
    throw new UsageError(`--name-constraints: ${quote(name)} ${error.message}; ${fix}`);
  }
  return names;
}
