#!/usr/bin/env node
// Replays deploy/Containerfile without a container engine, starts the result and gets a certificate
// from it. Expects $clone, a built checkout, and $work for temporary files.
//
// Each stage is a temporary directory that stands for its root, and absolute paths are moved into it.
// That is only safe for simple commands, so anything that this script does not understand is an error.
// Not covered: the libraries of the base image, networking, and switching users. Ownership is tracked
// and checked instead.

import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';

const { work, clone } = process.env;
const BASE_IMAGE = /^docker\.io\/library\/node:(\d+)-bookworm-slim$/;
const BASE_USERS = ['root', 'node'];
/** What RUN may call besides node. With `sh` for npm, this is all that the build finds on its PATH. */
const SYSTEM_TOOLS = ['chmod', 'install', 'ln', 'rm'];
const NPM_TOOLS = ['npm', 'npx'];
const PLAIN_WORD = /^[\w.,:=+/-]+$/;

const scratch = fs.mkdtempSync(join(work, 'image.'));
const stages = [];

const INSTRUCTIONS = {
  FROM(_, text) {
    const [, image = '', name] = /^(\S+)(?: AS (\w+))?$/.exec(text) ?? [];
    const major = BASE_IMAGE.exec(image)?.[1] ?? fail('unknown base image');
    if (!process.version.startsWith(`v${major}.`)) fail(`run this stage with Node.js ${major}`);
    stages.push(createStage(name));
  },
  WORKDIR(stage, text) {
    stage.workdir = resolve(stage.workdir, onlyWord(text));
    fs.mkdirSync(hostPath(stage, '.'), { recursive: true });
  },
  COPY(stage, text) {
    const [, from, paths] = /^(?:--from=(\w+) )?(.*)$/.exec(text);
    const sources = words(paths);
    const target = sources.pop();
    if (sources.length === 0 || sources.some((path) => path.startsWith('-')))
      fail('unsupported form');
    if (sources.length > 1 && !target.endsWith('/')) fail('the target must end with a slash');
    const origin = from && (stages.find(({ name }) => name === from) ?? fail('unknown stage'));
    for (const path of sources) {
      const source = origin ? join(origin.root, path) : contextPath(path);
      const isIntoDirectory = target.endsWith('/') && fs.statSync(source).isFile();
      const destination = hostPath(stage, isIntoDirectory ? target + basename(path) : target);
      fs.mkdirSync(dirname(destination), { recursive: true });
      run(['cp', '-aT', source, destination]);
    }
  },
  RUN(stage, text) {
    if (stage.user !== 'root') fail('RUN is supported as root only');
    for (const command of text.split(' && ')) {
      const [tool, ...args] = words(command);
      if (!['node', ...SYSTEM_TOOLS, ...NPM_TOOLS].includes(tool)) fail(`unknown command ${tool}`);
      const kept = tool === 'install' ? recordOwner(stage, args) : args;
      run(relocate(stage, [tool, ...kept]), hostPath(stage, '.'), environment(stage));
    }
  },
  USER(stage, text) {
    stage.user = knownUser(text);
  },
  ARG(stage, text) {
    if (text !== 'AKAMU_COMMIT') fail('unknown argument');
    stage.env[text] = run(['git', '-C', clone, 'rev-parse', 'HEAD']).trim();
  },
  ENV(stage, text) {
    for (const word of words(text)) {
      const [, name, value] = /^(\w+)=([^/]*)$/.exec(word) ?? fail('unsupported form');
      stage.env[name] = value;
    }
  },
  VOLUME(stage, text) {
    stage.volumes.push(resolve('/', onlyWord(text)));
  },
  EXPOSE(_, text) {
    if (!/^\d+$/.test(text)) fail('unsupported form');
  },
  HEALTHCHECK(stage, text) {
    const form = /^(?:--(?:interval|timeout|start-period)=\d+s )*CMD (.*)$/;
    stage.healthCheck = execForm(form.exec(text)?.[1] ?? fail('unsupported form'));
  },
  ENTRYPOINT(stage, text) {
    stage.entrypoint = execForm(text);
  },
  CMD(stage, text) {
    stage.cmd = execForm(text);
  },
};

const CHECKS = {
  'the Containerfile builds without a compiler'() {
    const text = fs.readFileSync(join(clone, 'deploy/Containerfile'), 'utf8');
    for (const line of linesOf(text)) {
      const [, name, rest] = /^(\S+)\s*(.*)$/.exec(line);
      try {
        if (!Object.hasOwn(INSTRUCTIONS, name)) fail('unknown instruction');
        if (stages.length === 0 && name !== 'FROM') fail('FROM must come first');
        INSTRUCTIONS[name](stages.at(-1), rest);
      } catch (error) {
        fail(`${line}\n${error.message}`);
      }
    }
    // The image must not depend on an earlier stage, for example through a symlink.
    for (const { root } of stages.slice(0, -1)) fs.rmSync(root, { recursive: true });
  },
  'the image contains no development dependencies'() {
    const { root } = stages.at(-1);
    const { devDependencies } = JSON.parse(fs.readFileSync(join(clone, 'package.json'), 'utf8'));
    // The mariadb package depends on type definitions.
    const tools = Object.keys(devDependencies).filter((name) => !name.startsWith('@types/'));
    const paths = fs.readdirSync(root, { recursive: true });
    const found = tools.filter((name) =>
      paths.some((path) => path.endsWith(`node_modules/${name}`)),
    );
    if (found.length > 0) fail(found.join(', '));
    return `${run(['du', '-sm', root]).split('\t')[0]} MB on top of the base image`;
  },
  'the image has a compile cache that all users can read and only its owner can write'() {
    const cache = join(stages.at(-1).root, 'opt/akamu/dist/server/.compile-cache');
    if (run(['find', cache, '-type', 'f']) === '') fail('the cache is empty');
    const wrong = run(['find', cache, '!', '-perm', '755', '!', '-perm', '644']);
    if (wrong !== '') fail(`wrong mode:\n${wrong}`);
  },
  'the server runs unprivileged, in a volume that it owns'() {
    const { user, workdir, owners, volumes } = stages.at(-1);
    if (user === 'root') fail('the user is root');
    if (!volumes.includes(workdir)) fail(`${workdir} is not a volume`);
    if (owners.get(workdir) !== user) fail(`${workdir} does not belong to ${user}`);
  },
  'the image passes its health check, issues a certificate and writes only to its volume'() {
    const image = stages.at(-1);
    const variables = Object.entries(imageEnvironment(image)).map((pair) => pair.join('='));
    const inImage = (command) => ['env', '-i', ...variables, ...relocate(image, command)];
    const healthCheck = inImage(image.healthCheck ?? fail('there is no HEALTHCHECK'));
    const start = inImage([...image.entrypoint, ...image.cmd]);
    const before = filesOutsideVolumes(image);
    const output = run(
      [join(clone, '.ci/lib/certificate'), 'better-sqlite3', ...start],
      hostPath(image, '.'),
      {
        ...process.env,
        TMPDIR: scratch,
        health_check: healthCheck.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' '),
      },
    );
    const written = [...filesOutsideVolumes(image)].filter((file) => !before.has(file));
    if (written.length > 0) fail(`written outside the volume:\n${written.join('\n')}`);
    return /using SQLite.*/.exec(output)[0];
  },
};

function createStage(name) {
  const root = fs.mkdtempSync(join(scratch, 'stage.'));
  const bin = join(root, 'usr/local/bin');
  for (const path of [bin, join(root, 'root'), join(root, 'tmp')])
    fs.mkdirSync(path, { recursive: true });
  const node = process.execPath;
  fs.symlinkSync(node, join(bin, 'node'));
  // Like the base image, use the npm that is bundled with this Node.js, if there is one.
  for (const tool of NPM_TOOLS) fs.symlinkSync(which(tool, dirname(node)), join(bin, tool));
  for (const tool of ['sh', ...SYSTEM_TOOLS]) fs.symlinkSync(which(tool), join(bin, tool));
  const settings = { workdir: '/', user: 'root', env: {}, volumes: [], entrypoint: [], cmd: [] };
  return { name, root, bin, owners: new Map(), ...settings };
}

function imageEnvironment({ root, bin, env }) {
  return { PATH: bin, HOME: join(root, 'root'), TMPDIR: join(root, 'tmp'), ...env };
}

/** For RUN: adds what npm needs to reach this machine's registry. Its cache starts empty. */
function environment(stage) {
  const network = /^(?:npm_config_(?:registry|cafile)|NODE_EXTRA_CA_CERTS|(?:https?|no)_proxy)$/i;
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => network.test(name))),
    npm_config_userconfig: process.env.npm_config_userconfig ?? join(homedir(), '.npmrc'),
    npm_config_update_notifier: 'false',
    ...imageEnvironment(stage),
  };
}

/** A path in the build context. .dockerignore must be an allowlist of top-level names. */
function contextPath(path) {
  const [first, ...rest] = linesOf(fs.readFileSync(join(clone, '.dockerignore'), 'utf8'));
  if (first !== '*' || !rest.every((line) => /^![\w.-]+$/.test(line)))
    fail('unsupported .dockerignore');
  if (!rest.includes(`!${path.split('/')[0]}`)) fail(`.dockerignore excludes ${path}`);
  return join(clone, path);
}

/** This machine lacks the image's users, so `install --owner` is recorded rather than applied. */
function recordOwner(stage, args) {
  const owner = args.find((arg) => arg.startsWith('--owner='))?.split('=')[1] ?? 'root';
  for (const path of args.filter((arg) => !arg.startsWith('-'))) {
    stage.owners.set(resolve(stage.workdir, path), knownUser(owner));
  }
  return args.filter((arg) => !/^--(?:owner|group)=/.test(arg));
}

function filesOutsideVolumes({ root, volumes }) {
  const pruned = volumes.flatMap((volume) => ['-path', join(root, volume), '-prune', '-o']);
  return new Set(run(['find', root, ...pruned, '-printf', '/%P %T@\n']).split('\n'));
}

function hostPath(stage, path) {
  return join(stage.root, resolve(stage.workdir, path));
}

function relocate(stage, command) {
  return command.map((word) => {
    if (/^-.*\/|=\//.test(word)) fail(`cannot relocate the path in ${word}`);
    return word.startsWith('/') ? hostPath(stage, word) : word;
  });
}

/** Without comments and blank lines, and with continuation lines joined. */
function linesOf(text) {
  const lines = text
    .replace(/^\s*#.*\n/gm, '')
    .replace(/\\\n/g, '')
    .split('\n');
  return lines.map((line) => line.trim().replace(/\s+/g, ' ')).filter((line) => line !== '');
}

/** Rejects shell syntax, and paths that could leave the stage. */
function words(text) {
  return text.split(' ').map(plainWord);
}

function plainWord(word) {
  return PLAIN_WORD.test(word) && !word.includes('..') ? word : fail(`unsupported word ${word}`);
}

function onlyWord(text) {
  return text.includes(' ') ? fail('expected one argument') : plainWord(text);
}

function execForm(text) {
  return text.startsWith('[')
    ? JSON.parse(text).map(plainWord)
    : fail('the shell form is unsupported');
}

function knownUser(name) {
  return BASE_USERS.includes(name) ? name : fail(`the base image has no user ${name}`);
}

function which(tool, ...preferred) {
  const candidates = [...preferred, ...process.env.PATH.split(':')].map((folder) =>
    join(folder, tool),
  );
  return candidates.find((path) => fs.existsSync(path)) ?? fail(`${tool} is not installed`);
}

function run([program, ...args], cwd = scratch, env = process.env) {
  const options = { cwd, env, encoding: 'utf8', maxBuffer: Infinity };
  const { status, error, stdout, stderr } = spawnSync(program, args, options);
  return status === 0
    ? stdout
    : fail(error?.message ?? `${stdout}${stderr}${program} exited with ${status}`);
}

function fail(message) {
  throw new Error(message);
}

let passed = 0;
for (const [title, check] of Object.entries(CHECKS)) {
  const startedMs = performance.now();
  let mark = '✔';
  let detail;
  try {
    detail = check();
    passed += 1;
  } catch (error) {
    [mark, detail] = ['✘', error.message];
  }
  console.log(`${mark} ${title} (${Math.round((performance.now() - startedMs) / 1000)} s)`);
  if (detail) console.log(detail.replace(/^/gm, '    '));
  // The other checks need the image, and count as failed without it.
  if (passed === 0) break;
}
fs.rmSync(scratch, { recursive: true });
const failed = Object.keys(CHECKS).length - passed;
console.log(`${passed} passed, ${failed} failed, 0 skipped`);
process.exitCode = failed === 0 ? 0 : 1;
