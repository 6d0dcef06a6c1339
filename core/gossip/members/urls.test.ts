import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { checkTransitions } from '../../testing/transitions.ts';
import { stepUrl, URL_TRANSITIONS, type UrlEntry, Urls } from './urls.ts';

const URL = 'http://b';

test('a URL follows every transition', () => {
  checkTransitions(URL_TRANSITIONS, 3, (events) => {
    let entry: UrlEntry = { state: 'unknown' };
    for (const event of events) entry = stepUrl(entry, event, 'b') ?? entry;
    return entry.state;
  });
});

test('a URL gets handshakes until it is confirmed, and again after a failed call', () => {
  const urls = new Urls([URL], 1000, 7);
  urls.noteAlias(URL, 'b');
  assert.equal(urls.handshakes.peers, [URL]);
  urls.noteHandshake(URL, 'b', false);
  assert.equal(urls.handshakes.peers, []);
  urls.recheck('b');
  assert.equal(urls.handshakes.peers, [URL]);
  assert.is(urls.confirmedUrlOf('b'), undefined);
  assert.is(urls.urlOf('b'), URL);
});

test('failures are counted only until a node is found', () => {
  const urls = new Urls([URL], 1000, 7);
  assert.is(urls.noteHandshakeFailure(URL, 0), 1);
  assert.is(urls.noteHandshakeFailure(URL, 0), 2);
  urls.noteHandshake(URL, 'b', true);
  assert.is(urls.noteHandshakeFailure(URL, 0), undefined);
});

test("a caller's claim to another node's URL is verified", () => {
  const urls = new Urls([URL], 1000, 7);
  urls.noteHandshake(URL, 'b', false);
  urls.noteHandshake(URL, 'c', true);
  assert.is(urls.urlOf('c'), undefined);
  assert.equal(urls.handshakes.peers, [URL]);
});

test.run();
