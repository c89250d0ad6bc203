import { createServer } from 'node:http2'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { listening } from '../../../cluster/definitions/yaml/client.fixture.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { grpcAdvice } from './grpc.ts'

test.each([
  ['raft.yaml', expect.stringMatching(/^n1 serves gRPC .*`proto: FILE.proto`/)],
  ['grpc.yaml', undefined],
  ['grpc.ts', undefined],
])('%s gets advice about a port with gRPC only if it sends HTTP there', async (file, advice) => {
  const unimplemented = { 'content-type': 'application/grpc', 'grpc-status': 12 }
  const port = await listening(createServer((_request, response) => response.writeHead(200, unimplemented).end()))
  const definition = join(import.meta.dirname, '../../tests/fixtures/stores', file)
  expect(await grpcAdvice(systemNamed(definition), { id: 'n1', address: `127.0.0.1:${port}` })).toEqual(advice)
})
