// A mail server for tests, on loopback (RFC 5321): it accepts every email and stores it unchanged.
// Invariant: it sends nothing anywhere.

import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createSecureContext, type SecureContextOptions, TLSSocket } from 'node:tls';

export interface TakenMail {
  readonly to: readonly string[];
  /** With its header; lines end with CRLF. */
  readonly text: string;
}

export class MailServer {
  readonly mails: TakenMail[] = [];
  /** The name in each EHLO command. */
  readonly clientNames: string[] = [];
  /** The server's reply to each recipient. */
  recipientAnswer = '250 fine';
  /** Exceptions to that. */
  readonly answersByRecipient = new Map<string, string>();
  readonly #server: Server = createServer((socket) => this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  readonly #identity: SecureContextOptions | undefined;

  /** With a certificate and key, it offers STARTTLS. It rejects every login. */
  constructor(identity?: SecureContextOptions) {
    this.#identity = identity;
  }

  /** Starts on a free port of 127.0.0.1, and returns its URL. */
  async listen(): Promise<string> {
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
    return `smtp://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
    for (const socket of [...this.#sockets].reverse()) socket.destroy();
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket);
    let text = '';
    let isData = false;
    let to: string[] = [];
    const answer = (line: string): void => void socket.write(`${line}\r\n`);
    const isPlain = !(socket instanceof TLSSocket);
    const startTls = isPlain && this.#identity ? '250-STARTTLS\r\n' : '';
    const take = (command: string): void => {
      const [, recipient] = /^RCPT TO:<([^>]*)>/i.exec(command) ?? [];
      isData = /^DATA/i.test(command);
      if (recipient !== undefined) {
        to.push(recipient);
        answer(this.answersByRecipient.get(recipient) ?? this.recipientAnswer);
      } else if (command === 'STARTTLS') {
        socket.removeAllListeners('data');
        answer('220 go on');
        const secureContext = createSecureContext(this.#identity);
        this.#serve(new TLSSocket(socket, { isServer: true, secureContext }));
      } else if (command.startsWith('EHLO')) {
        this.clientNames.push(command.slice('EHLO '.length));
        answer(`250-test\r\n${startTls}250 AUTH PLAIN`);
      } else if (command.startsWith('AUTH')) answer('535 5.7.8 authentication failed');
      else answer(isData ? '354 go on' : '250 fine');
    };
    if (isPlain) answer('220 test');
    socket.on('error', () => {});
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('data', (chunk) => {
      text += chunk.toString('latin1');
      for (;;) {
        const end = isData ? '\r\n.\r\n' : '\r\n';
        const at = text.indexOf(end);
        if (at < 0) return;
        const part = text.slice(0, at);
        text = text.slice(at + end.length);
        if (!isData) {
          take(part);
          continue;
        }
        isData = false;
        this.mails.push({ to, text: `${part.replace(/^\.\./gm, '.')}\r\n` });
        to = [];
        answer('250 fine');
      }
    });
  }
}
