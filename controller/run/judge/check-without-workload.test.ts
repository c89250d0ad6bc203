import { isModelName, isObjectName } from 'porcupine-ts/models'
import { expect, test } from 'vitest'
import { workloads } from '../../../workloads/index.ts'
import { workloadModels } from './check-without-workload.ts'
import { ownModel } from './history-header.ts'

test('`check` knows each model that the header of a run can name', () => {
  const names = [ownModel, ...Object.values(workloads).map(({ modelName }) => modelName)]
  expect(new Set(workloadModels)).toEqual(new Set(names.filter((name) => !isModelName(name) && !isObjectName(name))))
})
