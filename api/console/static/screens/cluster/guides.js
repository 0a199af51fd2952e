// These tasks need shares, files or access to another machine, so they stay commands.
export const guides = {
  "Add a node": [
    ["Check whether a standing (reusable) join token lists the node's ID. If so, start the node with an empty data directory " +
      "and that token in its join_token_file, unseal it, and skip the other steps.", "signet operator raft join-tokens"],
    ["Otherwise, create a join token for the new node's ID. With --replica it does not vote.",
      "(umask 077; signet operator raft join-token NODE_ID > join-token)"],
    ["Start the node with an empty data directory, and let it join. Then unseal it.",
      "SIGNET_ADDR=NEW_URL signet operator raft join --leader MEMBER_URL < join-token"],
    ["The node's audit log has a new key. Save the trust file again, and publish it to everyone who checks receipts.",
      "signet audit trust > trust.txt"],
  ],
  "Save or restore": [
    ["Save a backup. Keep it apart from the shares, which open it.", "signet operator snapshot save signet.snapshot"],
    ["Check a file.", "signet operator snapshot verify signet.snapshot"],
    ["See what a restore would change, and which shares open the file.",
      "signet operator snapshot restore signet.snapshot --dry-run"],
  ],
};
