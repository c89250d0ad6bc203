import type { MongoClient } from 'mongodb'
import { defineFault } from '../../definitions/define-fault.ts'

/** As `rs.stepDown()`. A secondary refuses it, and so does a primary with which no secondary catches up in time. */
export const stepDown = defineFault<{ readonly mongo: MongoClient }>({
  name: 'step-down',
  summary: 'make the primary step down, and not stand for election for 3 s',
  targets: ['leader'],
  begin: ({ node, withClient }) =>
    withClient(node, async ({ mongo }) => {
      const admin = mongo.db('admin')
      await admin.command({ replSetStepDown: 3, secondaryCatchUpPeriodSecs: 2 })
      const { isWritablePrimary } = await admin.command({ hello: 1 })
      return !isWritablePrimary && `${node.id} stepped down`
    }),
})
