// How the calls a second went in the last minute, while this page was open.

const KEPT = 60_000;

export class Rates {
  #samples = [];

  add(report, at) {
    this.#samples.push({ at, rates: new Map(report.tasks.map(task => [task.name, task.perSecond])) });
    while (this.#samples[0].at < at - KEPT) {
      this.#samples.shift();
    }
  }

  curve(task) {
    return this.#samples.map(sample => sample.rates.get(task) ?? 0);
  }
}
