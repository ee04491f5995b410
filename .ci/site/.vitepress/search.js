// VitePress sends these functions to the browser as text, so they cannot use anything outside their bodies.
export const miniSearch = {
  options: {
    // Applies to the pages and to the query. Any word may match, so the filler words of a question would decide the order.
    processTerm: term => {
      const word = term.toLowerCase();
      const filler =
        /^(a|an|the|i|my|it|its|is|are|be|do|does|can|will|how|what|why|which|there|to|of|in|on|at|for|from|with|by|as|and|or|if|that|this|you|your)$/;
      if (filler.test(word)) return null;
      // Other libraries call a task a job.
      if (/^jobs?$/.test(word)) return 'task';
      // "retry" should find "retries", and "delete" should find "deleted".
      return word.replace(/(?<=..)ie[sd]$/, 'y').replace(/(?<=...)(ing|ed|es|e|(?<!s)s)$/, '');
    },
  },
  searchOptions: {
    prefix: true,
    boost: { title: 4, text: 2, titles: 1 },
    // A typing error is forgiven only in a long word, because "clock" must not find "lock".
    fuzzy: term => (term.length > 5 ? 0.2 : 0),
    // The pages for users come first.
    boostDocument: id => (/\/(development\/|verification\/|CONTRIBUTING|CHANGELOG)/.test(id) ? 0.3 : 1),
  },
};
