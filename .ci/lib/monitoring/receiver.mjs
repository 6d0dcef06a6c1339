// Receives Alertmanager's webhooks on port 80, and appends a line to FILE for each firing alert.
//
//   node receiver.mjs FILE

import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

createServer(async (request, response) => {
  const { receiver, alerts } = await json(request);
  for (const { labels } of alerts.filter(({ status }) => status === 'firing')) {
    const source = labels.finding === undefined ? 'prometheus' : 'webhook';
    const subject = labels.finding ?? labels.code ?? labels.instance;
    appendFileSync(process.argv[2], `${receiver} ${labels.alertname} ${source} ${subject}\n`);
  }
  response.end();
}).listen(80, '127.0.0.1');
