// The parsers of text, each with a valid sample. growing-inputs.ts explains the «marks».

import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { decodeDelta } from '../../../core/crdt/delta.ts';
import { parseAccountId } from '../../../core/features/acme/accounts/account-url.ts';
import { readGrant } from '../../../core/features/acme/contract/grant.ts';
import { aLabelError } from '../../../core/features/acme/orders/a-label.ts';
import { parseTaggedTarget } from '../../../core/features/acme/records/creator.ts';
import { readSerialEntry } from '../../../core/features/acme/records/serial-entry.ts';
import { parseOuter, parsePayload } from '../../../core/features/acme/web/jws.ts';
import { CHAIN_LABEL } from '../../../core/features/ca/files.ts';
import { readTemplate } from '../../../core/features/enrollment/name-template.ts';
import { parseOrderName, readLogged } from '../../../core/features/issuance-log/rows.ts';
import { readTrustAnchorId } from '../../../core/features/issuance-log/trust-anchor.ts';
import { fromHex, fromUtf8, toBase64Url, toUtf8 } from '../../../core/lib/bytes.ts';
import { NODE_TAG_LENGTH } from '../../../core/lib/id.ts';
import { readJson } from '../../../core/lib/json.ts';
import { readDevice } from '../../../core/lib/names/device.ts';
import { readIdentifier } from '../../../core/lib/names/identifier.ts';
import { parseNetwork } from '../../../core/lib/names/ip-network.ts';
import { readCommonName, readUpn } from '../../../core/lib/names/person.ts';
import { readUri } from '../../../core/lib/names/uri.ts';
import { nearest } from '../../../core/lib/suggest.ts';
import { parseDays, parseTime } from '../../../core/lib/time.ts';
import { SCHEMA } from '../../../core/modules.ts';
import {
  parseDatabaseUrl,
  parseHostPort,
  parseListenAddress,
  parseSyslogAddress,
} from '../../../io/address.ts';
import { parseHosts } from '../../../io/dns/hosts-file.ts';
import { readRecordingLine } from '../../../io/driver/recording.ts';
import {
  packText,
  packWithAttachment,
  unpack,
  unpackWithAttachment,
} from '../../../io/peer/channel/content.ts';
import { readHandshake, requestHandshake } from '../../../io/peer/channel/handshake.ts';
import { makeNodeKeys } from '../../../io/peer/identity/node-keys.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { parseTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { findCsr, readName } from '../../../io/pki/x509/manual-csr.ts';
import { readCookie } from '../../../server/api/cookie.ts';
import { toCsv } from '../../../server/api/csv.ts';
import { parseCursor } from '../../../server/api/find.ts';
import { createRouter } from '../../../server/api/router.ts';
import { parseTimeParameter } from '../../../server/api/search.ts';
import { readQuery } from '../../../server/api/shape.ts';
import { parseChainRecord } from '../../../server/ca/history/chain-record.ts';
import { parseCommandLine } from '../../../server/cli/command-line.ts';
import { COMMANDS } from '../../../server/commands.ts';
import { parseTable } from '../../../server/config/edit.ts';
import { indexToml } from '../../../server/config/locate.ts';
import {
  challengeTarget,
  redirectTarget,
} from '../../../server/features/acme/validate/http-target.ts';
import { invisibleDifference } from '../../../server/features/acme/validate/invisible-characters.ts';
import { parseIssueValue } from '../../../server/features/acme/validate/issue-value.ts';
import { readAnswer } from '../../../server/features/acme/validate/mail-reply.ts';
import { verifyCopy } from '../../../server/features/audit/testing/copy.ts';
import { parseReason } from '../../../server/features/ca/cli/reason.ts';
import { decodeOwner } from '../../../server/features/ca/stored-format.ts';
import { readRequest } from '../../../server/features/ca/subordinates/request.ts';
import { isLike } from '../../../server/features/certificates/queries/patterns.ts';
import { readCsr } from '../../../server/features/enrollment/request.ts';
import { readUnit } from '../../../server/features/installation/systemd/installed-service.ts';
import { readCheckpoint, readNote } from '../../../server/features/issuance-log/note.ts';
import { readTilePath } from '../../../server/features/issuance-log/resources.ts';
import { parseTrustAnchorId } from '../../../server/features/issuance-log/settings.ts';
import { readToken } from '../../../server/features/operators/token.ts';
import {
  parseIndexLine,
  readableSubject,
  subjectNames,
} from '../../../server/features/revocation/import/index-file.ts';
import { clientAddress } from '../../../server/http/client-address.ts';
import { parseProxyHeader } from '../../../server/http/proxy-header.ts';
import { parseLine } from '../../../server/node/journal/lines.ts';
import { ROUTES } from '../../../server/routes.ts';
import { readConfig } from '../../../server/testing/config.ts';
import { built, type Parser, text, utf8 } from './growing-inputs.ts';

const PEM =
  '«note\n»«-----BEGIN A-----\n»-----BEGIN B-----\n«Name: value\n»«AAAA\n»-----END B-----\n«-----BEGIN C§-----\nAAAA\n-----END C§-----\n»';
const HEADER = `From: «"a\\"" »«(b) »<a@a.test>\nSubject: «=?utf-8?Q?a?= »ACME: token\n«X-§: a\n»Y: a« »«\n b»\n`;
const RESPONSE = '-----BEGIN ACME RESPONSE-----\n«=»«a\n»-----END ACME RESPONSE-----\n';
const DKIM = `DKIM-Signature: v=1; a=ed25519-sha256; c=relaxed/relaxed; d=a.test; s=s; «t§=1; »h=from:subject«:x-§»; bh=${hash('sha256', 'a b\r\n', 'base64')}; b=«AAAA»\n`;
const MIME =
  'Content-Type: multipart/mixed; «a=b; »boundary=b\n\n«--b\n\na\n»--b\nContent-Transfer-Encoding: quoted-printable\n\n«=41»«=\n»\n';
const KEY = new Uint8Array(32);
const { descriptor } = makeNodeKeys('http://a.test', 0);
const HANDSHAKE = fromUtf8(requestHandshake(KEY, { descriptor, known: null }))!;
const HASH = `${'A'.repeat(43)}=`;

export const TEXT_PARSERS: readonly Parser[] = [
  text('PEM', fromPem, PEM),
  utf8('pasted CSR', (bytes) => findCsr(bytes).ok || 'none', PEM),
  text('CSR over EST', (body) => readCsr(body, 'token').ok || 'none', PEM),
  text('name template', readTemplate, 'uri:a://«b.»test«/{c}»/«d»{«e:»f:path}'),
  utf8('CSR of a subordinate CA', (bytes) => readRequest(bytes).ok || 'none', PEM),
  text('hex', fromHex, '«00»'),
  text('time', parseTime, '2026-01-01T00:00:00.«0»Z'),
  text(
    'JSON',
    (json) => readJson(json, 8),
    '{«"a§":1,»"b":[«{},»"«\\\\»«\\"»«\\u00e9»"],"c":«[»1«]»}',
  ),
  text('JWS', parseJws, '{«"a§":"é",»"b":"«c»"}'),
  text('account URL', parseAccountId, 'https://«a.»test«/b»/acme/account/«c»'),
  text('tagged path', parseTaggedTarget, `/acme/cert/«0a»?n=${'a'.repeat(NODE_TAG_LENGTH)}`),
  text("CA file's owner", decodeOwner, '«a»«/first»'),
  text('DNS name', (value) => readIdentifier({ type: 'dns', value }), '*.«a.»«b»'),
  text('IP address', (value) => readIdentifier({ type: 'ip', value }), '«1:»:«2»'),
  text('email address', (value) => readIdentifier({ type: 'email', value }), '«a.»b«+»@«c.»test'),
  text('device', (value) => readDevice('hardware-module', value), '«a»/1.2«.3»'),
  text('URI', readUri, 'https://«a.»test«/b»«%2e»'),
  text('UPN', readUpn, '«é»a@«b.»test'),
  text('common name', readCommonName, '« »«e\u0301»«.a»'),
  text('requested name', readName, 'DNS:«é»«.a»'),
  // Labels come from names that were checked, so they are short.
  text('A-label', (label) => aLabelError(label.slice(0, 63)) ?? 'valid', 'xn--«b»cher-kv«a»'),
  text('grant', readGrant, '10«.0».0.0/«8»'),
  text('network', parseNetwork, '«1:»:/6«4»'),
  text('suggestion', (word) => nearest(word, ['listen']), 'li«s»tn'),

  utf8('signed mail', (mail) => readReply(mail), `${DKIM}${HEADER}\na« »b\n«\n»`),
  utf8(
    'MIME mail',
    (mail) => readReply(mail, 'mx'),
    `Authentication-Results: mx«(a)»; «spf=pass; »dkim=pass «a.b§="c" »header.d=a.test\n${HEADER}${MIME}${RESPONSE}--b--\n`,
  ),
  text('CAA value', parseIssueValue, '«a-»a«.b»« »«; c§=d»'),
  text('hosts file', parseHosts, '«::§ a\n»::1« b§» #« »\n'),
  text('redirect', readRedirect, 'http://«a.»test/«../»«%41»?«b»'),
  text('challenge body', (body) => invisibleDifference(Buffer.from(body), 'ab'), '«a»«\u200b»b'),

  text('admin path', createRouter(ROUTES), '/admin/certs/«a»'),
  text('query', readSearch, '«name=a&»name=«%41»'),
  built('unknown query parameters', readSearch, (n) =>
    Array.from({ length: n }, (_, at) => `name${at || ''}=a`).join('&'),
  ),
  text('cookie', (header) => readCookie(header, 'b'), '«a=1;»« »b=«2»'),
  text('token', readToken, `akamu_${'a'.repeat(64)}«a»`),
  text(
    'parseProxyHeader',
    (start) => parseProxyHeader(Buffer.from(start)),
    'PROXY TCP6 «1:»« »\r\n',
  ),
  text('X-Forwarded-For', readForwarded, '«10.0.0.1, »fe80::1«%»'),
  text(
    'search pattern',
    (pattern) => isLike(`n${pattern.replaceAll('*', '')}`, 'n', pattern),
    '«a*»«b»',
  ),
  text('search cursor', parseCursor, '«1».«a»'),
  text('search date', (date) => parseTimeParameter('since', date), '2027-01-31T12:00:00.«0»Z'),
  text('serial entry', readSerialEntry, '«a» 1«0» 1« 2»'),
  text('journal line', (line) => parseLine(Buffer.from(line)), '["a","«b»"«,1»]'),
  text('revocation reason', parseReason, 'super«s»eded'),
  text(
    'index.txt line',
    parseIndexLine,
    'R\t490101000000Z\t240101000000Z\t«00»0A\tunknown\t«/CN=a»«\t»',
  ),
  text(
    'index.txt subject',
    (subject) => subjectNames(readableSubject(subject)),
    '«/CN=a»«\\xC3\\xBC»«\\/»/«a»',
  ),
  text('CSV cell', (cell) => toCsv([[cell]]), '«;»« »«"»=a'),

  text(
    'config',
    readSettings,
    '«# a\n»[profiles]\n«a§ = 1\n»b = {«c§ = "d", »e = 1}\n[«f»«.g»]\n«h§ = 1\n»',
  ),
  text(
    'config lists',
    readSettings,
    '[server]\ntrusted_proxies = [«"::§", »]\n«[[ca]]\nid = "a§"\n»«[profiles.providers.a.profiles.b§]\n»',
  ),
  ...['[', '{a=', '"', "'", '"""', 'a.', 'a=[', '\\', 'a="'].map((unit) => {
    return built(`broken TOML (${unit})`, indexToml, (n) => unit.repeat(n));
  }),
  text('broken setting', readSettings, '«a§ = 1\n»[«b»]\n« »«c.»d = [«"e", »« »«# f\n»"g" "h"'),
  // Even the small sample's table name must reach the length at which names are cut.
  text('TOML index', indexToml, '[«aaaa»]\n«b§ = 1\n»'),
  text('TOML table', parseTable, '[«a»]\n«b§ = 1\n»'),
  text('listen address', parseListenAddress, '«a»:«8»'),
  text('host and port', parseHostPort, '[«1:»:]:«8»'),
  text('syslog address', parseSyslogAddress, 'udp://«a»:514'),
  text('database URL', parseDatabaseUrl, 'postgres://«a»:«%41»@«b»/«c»?«sslmode=require&»'),
  text('PKCS#11 URI', parseTokenUri, 'pkcs11:token=«%41»«;object=b»?module-path=/«c»'),
  text(
    'command line',
    (line) => parseCommandLine(line.split(' '), COMMANDS),
    'serve« --config=a»«b»',
  ),
  text(
    'audit log copy',
    verifyCopy,
    '«<1> other\n»«{"node":"a","line":§,"hash":"b","event":{}}\n»',
  ),
  text('recording', readRecordingLine, '{"line":"input","a":[«{},»1]}'),

  text('peer message', (json) => unpack(packText(json), 1 << 20), '[«"a",»1]'),
  text(
    'peer message with bytes',
    (json) => unpackWithAttachment(packWithAttachment(json, KEY)),
    '[«"a",»1]',
  ),
  built(
    'handshake',
    (json: string) => readHandshake([KEY], toUtf8(json)),
    (n) => `{"a":[${'1,'.repeat(n)}1],${HANDSHAKE.slice(1)}`,
  ),
  text(
    'delta',
    (json) => decodeDelta(SCHEMA, JSON.parse(json)),
    '{"base":[«["n§.a",1],»["o.a",1]],"chain":"«a»","clockMs":1,"complete":null,"floor":[],"isEstablished":true,"known":null,"listing":null,"next":null,"since":null,"records":[«["unknown","§","n.a",§,{"a":1}],»["unknown","a","n.a",1,{«"a§":1,»"b":1}]]}',
  ),
  utf8(
    'chain record',
    (json) => parseChainRecord(toPem(CHAIN_LABEL, json).repeat(2)),
    '{"number":1,"delayMs":0,"certificates":[«"a§",»"b"]}',
  ),
  text('log entry row', readLogged, '«00» «AAAA»'),
  text('trust anchor ID', readTrustAnchorId, '«1»«.2»'),
  text('configured trust anchor ID', parseTrustAnchorId, '«3»2473«.1»'),
  text('logged order name', parseOrderName, 'order:«a:»«b»'),
  text(
    'systemd unit',
    (unit) => readUnit('absent.service', unit),
    '«[Service]\n»«A=b "c"\n»B=«d »\n',
  ),
  text('days', (days) => parseDays(days, { min: 0, max: 90 }), '«9»0d'),
  text('checkpoint', readCheckpoint, `«a»\n«1»\n${HASH}\n«b\n»`),
  text('signed note', readNote, '«a\n»\n«— b AAAAAAAA\n»— c AAAA«AAAA»\n'),
  text('tile path', readTilePath, 'tile/0/«x001/»001'),
];

function parseJws(payload: string): unknown {
  const encode = (json: string): string => toBase64Url(toUtf8(json));
  const header = encode('{"alg":"ES256","nonce":"a","url":"https://a.test/","kid":"a"}');
  const body = JSON.stringify({ protected: header, payload: encode(payload), signature: 'AAAA' });
  return parsePayload(parseOuter(body));
}

function readReply(mail: Uint8Array, trusted?: string): Promise<unknown> {
  const resolver = { texts: async () => [`k=ed25519; p=${HASH}`] };
  return readAnswer(mail, { resolver, from: 'ca@b.test', nowMs: 0, ...(trusted && { trusted }) });
}

function readRedirect(location: string): unknown {
  const ports = { http: 80, https: 443 };
  const from = challengeTarget('a.test', 'token', ports);
  return redirectTarget(location, from, { ports, mayBeAddress: false, urlCharacters: 1 << 20 });
}

function readSearch(query: string): unknown {
  const shape = { name: { type: 'texts', max: 10, doc: '', example: [] } } as const;
  return readQuery(shape, new URLSearchParams(query));
}

function readForwarded(header: string): unknown {
  const message = { socket: {}, headers: { 'x-forwarded-for': header } };
  return clientAddress(message as unknown as IncomingMessage, ['10.0.0.0/8']);
}

/** Reporting errors is part of the work. */
function readSettings(toml: string): unknown {
  return Object.values(readConfig(toml, 'akamu.toml', 'none'));
}
