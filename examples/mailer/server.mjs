// A queue of mails in front of a provider with a quota. Start as many copies as you like: they share the jobs and the limits.
import { PermanentFailure } from 'synod-client'
import { app, listen, synod } from '../common/backend.mjs'
import { sendMail } from './provider.mjs'

const progress = ({ partition, offset }, state, note) => ({ key: `${partition}@${offset}`, value: { state, note } })
const report = (job, state, note) => synod.produce('progress', [progress(job, state, note)])

app.post('/token', async (c) => c.json(await synod.createToken({ subject: 'operator', grants: ['read:mails', 'read:progress'] })))

app.post('/mails', async (c) => {
  const { tenant, subject, recipients, priority } = await c.req.json()
  return c.json(await synod.produce('mails', recipients.map((to) => ({ key: tenant, value: { to, subject }, priority }))))
})

app.post('/cancel', async (c) => {
  const job = await c.req.json()
  await synod.jobs('mails', 'mailer').cancel(job) // rejects if it is too late
  return c.json(await report(job, 'cancelled', 'Cancelled'))
})

listen(import.meta.dirname)

await synod.work('mails', { group: 'mailer', mode: 'queue', concurrency: 4 }, async (job) => {
  await report(job, 'sending')
  const response = await sendMail(job.value, { signal: job.signal })
  // One transaction stores the result and finishes the job, so each mail gets exactly one "Sent".
  if (response.ok) return synod.transact([{ topic: 'progress', ...progress(job, 'sent', 'Sent') }], { done: job })

  if (response.status === 429) {
    const seconds = Number(response.headers.get('Retry-After')) || 60
    await report(job, 'waiting', `429: all workers pause for ${seconds} s`)
    return job.release({ delayMs: seconds * 1000, holdGroup: true }) // costs the job no attempt
  }
  const reason = await response.text()
  await report(job, 'failed', reason)
  // The group tries again after an ordinary error, and parks the job after a permanent one.
  throw response.status < 500 ? new PermanentFailure(reason) : new Error(reason)
})
