"""Methods of Apache ZooKeeper, and the functions that do their work here."""

OUR_FUNCTIONS = {
    "QuorumPeerMain.main": "node.__main__.main",
    "QuorumPeerConfig.parse": "load_config",
    "QuorumPeer.run": "Peer.handle",
    "QuorumCnxManager.connectOne": "ElectionPort._dial",
    "FastLeaderElection.lookForLeader": "Election.handle",
    "FastLeaderElection.totalOrderPredicate": "vote_beats",
    "QuorumMaj.containsQuorum": "is_quorum",
    "Leader.lead": "Leader.start",
    "Leader.getEpochToPropose": "new_epoch",
    "Follower.followLeader": "Learner.start",
    "LearnerHandler.syncFollower": "plan_sync",
    "Learner.syncWithLeader": "Learner._synchronize",
    "ZooKeeperServer.processPacket": "Service._request",
    "PrepRequestProcessor.pRequest": "Preparer.prepare",
    "Leader.propose": "Agreement.propose",
    "FollowerZooKeeperServer.logRequest": "Learner._log",
    "Leader.processAck": "Agreement.acked",
    "Leader.tryToCommit": "Agreement.advance",
    "FinalRequestProcessor.processRequest": "FinalProcessor.deliver",
}


def our_function(java_name: str) -> str | None:
    """Return our counterpart of `METHOD` or `CLASS.METHOD`; None if there is none."""
    for method, function in OUR_FUNCTIONS.items():
        if f".{method}".endswith(f".{java_name}"):
            return function
    return None
