// Material searches for each word of a query as a prefix, and reads a leading dash as "not." So "rotate a key" would
// match every word that begins with "a", and "--ttl" would match nothing. This script rewrites each query on its way to
// the search worker. It also cuts off common endings, so that "rotating" finds "rotate" and "rotation."
const QUERY = 2; // the type of the worker's message
const FILLER = /^(an?|and|are|at|be|by|can|do|does|for|how|i|if|in|is|it|my|of|on|or|the|to|what|when|why|with)$/i;

function rewrite(query) {
  // A flag such as --max-ttl also finds the field max_ttl.
  const expanded = query.replace(/--(\w+(?:-\w+)+)/g, (flag, name) => `${flag} ${name.replaceAll("-", "_")}`);
  const words = expanded.split(/[^\p{L}\p{N}_]+/u).filter((word) => word && !FILLER.test(word));
  return words.map((word) => word.replace(/(?<=[a-z]{4})(ing|ions?|ies|ed|es|[esy])$|(?<=key)s$/, "")).join(" ") || query;
}

const post = Worker.prototype.postMessage;
Worker.prototype.postMessage = function (message) {
  post.call(this, message.type === QUERY ? { ...message, data: rewrite(message.data) } : message);
};
