// An operator at the console, who uses only the keyboard, behind a proxy that can lose responses.

import { createServer, request, type ServerResponse } from 'node:http';
import * as assert from 'uvu/assert';
import { listen } from '../../../io/http/listen.ts';
import type { Member } from '../../testing/member.ts';
import { UI } from '../paths.ts';
import type { Chromium } from './chromium.ts';

export type Loss = (reply: ServerResponse) => void;

/** A browser in front of one node, with a proxy between them. */
export class Visit {
  readonly browser: Chromium;
  readonly node: Member;
  origin = '';
  token = '';
  /** Replaces the response to each action, which then does not reach the node. */
  loss: Loss | undefined;
  /** How many more actions reach the node before `loss` applies. */
  spared = 0;
  /** The latest action that the browser has sent. */
  sent = '';
  readonly proxy = createServer((message, reply) => {
    const { method = 'GET', url, headers } = message;
    if (method !== 'GET') this.sent = `${method} ${url}`;
    if (method !== 'GET' && this.loss && this.spared-- <= 0) return this.loss(reply);
    const forwarded = request(this.node.url + url, { method, headers }, (response) => {
      response.pipe(reply.writeHead(response.statusCode!, response.headers));
    });
    message.pipe(forwarded.on('error', () => reply.destroy()));
  });

  constructor(browser: Chromium, node: Member) {
    this.browser = browser;
    this.node = node;
  }

  async post(path: string, body: object = {}): Promise<{ readonly [member: string]: string }> {
    const response = await this.node.admin(path, body);
    assert.is(response.status, 200, await response.clone().text());
    return (await response.json()) as Record<string, string>;
  }

  async listen(): Promise<void> {
    this.origin = `http://${await listen(this.proxy, '127.0.0.1:0', 'listen_addr')}`;
  }

  async close(): Promise<void> {
    this.proxy.close().closeAllConnections();
    await Promise.allSettled([this.browser.close(), this.node.close()]);
  }

  /** Creates an operator, and logs in with its token. */
  async logInAs(operator: { name: string; role: string; cas?: string[] }): Promise<void> {
    this.token = (await this.post('/admin/operators', operator))['token']!;
    await this.open(`${UI}/login`);
    await this.logIn();
  }

  async open(page: string): Promise<void> {
    await this.browser.goTo(this.origin + page);
  }

  async pressOn(selector: string): Promise<void> {
    await this.browser.run(`${find(selector)}.focus()`);
    await this.browser.press('Enter');
  }

  async fill(selector: string, text: string): Promise<void> {
    await this.browser.run(`${find(selector)}.value = ${JSON.stringify(text)}`);
  }

  shows(selector: string, text: string): Promise<void> {
    const isShown = `${find(selector)}?.checkVisibility()`;
    return this.browser.until(`${isShown} && ${find(selector)}.innerText.includes("${text}")`);
  }

  async logIn(): Promise<void> {
    await this.fill('[name=token]', this.token);
    await this.pressOn('#login button');
    await this.shows('.who', 'Log out');
  }

  /** As a logout in another browser does. */
  async endSession(): Promise<void> {
    const headers = { Authorization: `Bearer ${this.token}`, 'Content-Type': 'application/json' };
    const response = await fetch(`${this.node.url}/admin/session`, { method: 'DELETE', headers });
    assert.is(response.status, 200);
  }
}

export function find(selector: string): string {
  return `document.querySelector(${JSON.stringify(selector)})`;
}
