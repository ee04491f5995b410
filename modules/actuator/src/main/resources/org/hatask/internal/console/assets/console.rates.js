// Keeps the call rates of the last minute, sampled while this page is open.

const RETENTION = 60_000;

export class Rates {
  #samples = [];

  add(report, at) {
    this.#samples.push({ at, rates: new Map(report.tasks.map(task => [task.name, task.perSecond])) });
    while (this.#samples[0].at < at - RETENTION) {
      this.#samples.shift();
    }
  }

  curve(task) {
    return this.#samples.map(sample => sample.rates.get(task) ?? 0);
  }
}
