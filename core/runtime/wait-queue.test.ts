import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freshMemory } from './transaction.ts';
import { type Task, WaitQueue } from './wait-queue.ts';

const ORDER = { kind: 'order', id: 'o' };
const OTHER = { kind: 'order', id: 'p' };

function job(request: number | undefined): Task {
  const memory = freshMemory({ wallMs: 0, monoMs: 0 });
  return { name: 'test', request, isScan: false, memory, loads: 0, missed: [] };
}

test('an empty waiting room releases nothing', () => {
  const queue = new WaitQueue();
  assert.equal(queue.leave(ORDER), []);
  assert.equal(queue.expire(Number.MAX_SAFE_INTEGER), []);
  queue.abandon(1);
  assert.is(queue.size, 0);
});

test('jobs are released in arrival order when their record changes', () => {
  const queue = new WaitQueue();
  const [one, two, three] = [job(1), job(2), job(3)];
  queue.enter(one, ORDER, 100);
  queue.enter(three, OTHER, 100);
  queue.enter(two, ORDER, 50);
  assert.equal(queue.leave(ORDER), [one, two]);
  assert.is(queue.size, 1);
});

test('a job released by its record is not released again by its timeout', () => {
  const queue = new WaitQueue();
  queue.enter(job(1), ORDER, 100);
  assert.is(queue.leave(ORDER).length, 1);
  assert.equal(queue.leave(ORDER), []);
  assert.equal(queue.expire(1_000), []);
  assert.is(queue.size, 0);
});

test('a change to its record does not extend the timeout of a job that keeps waiting', () => {
  const [queue, task] = [new WaitQueue(), job(1)];
  queue.enter(task, ORDER, 100);
  queue.leave(ORDER);
  queue.enter(task, ORDER, 150);
  assert.equal(queue.expire(100), [task]);
  queue.enter(task, ORDER, 200);
  assert.equal(queue.expire(199), [], 'after a timeout, it starts over');
  queue.leave(ORDER);
  queue.enter(task, OTHER, 300);
  assert.equal(queue.expire(299), [], 'and so it does for another record');
});

test('a job released by its timeout is not released again by its record', () => {
  const queue = new WaitQueue();
  queue.enter(job(1), ORDER, 100);
  assert.equal(queue.expire(99), []);
  assert.is(queue.expire(100).length, 1);
  assert.equal(queue.leave(ORDER), []);
  assert.is(queue.size, 0);
});

test('only jobs past their deadline time out', () => {
  const queue = new WaitQueue();
  const [one, two] = [job(1), job(2)];
  queue.enter(one, ORDER, 100);
  queue.enter(two, ORDER, 200);
  assert.equal(queue.expire(150), [one]);
  assert.equal(queue.leave(ORDER), [two]);
});

test('a request whose client has disconnected is not released', () => {
  const queue = new WaitQueue();
  const two = job(2);
  queue.enter(job(1), ORDER, 100);
  queue.enter(two, ORDER, 100);
  queue.abandon(1);
  assert.is(queue.size, 1);
  assert.equal(queue.leave(ORDER), [two]);
});

test('only the request with that number is abandoned', () => {
  const queue = new WaitQueue();
  const [other, internal] = [job(8), job(undefined)];
  for (const task of [job(7), other, internal]) queue.enter(task, ORDER, 100);
  queue.abandon(7);
  assert.equal(queue.leave(ORDER), [other, internal]);
});

test.run();
